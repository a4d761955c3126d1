package dev.triptych.core.family.words;

import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Optimizer.Derivatives;
import dev.triptych.core.optimizer.Optimizer.Slice;
import dev.triptych.core.optimizer.OuterStep;
import dev.triptych.core.optimizer.Sgd;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.FlexibleSteps;
import dev.triptych.core.plan.Method;
import dev.triptych.core.plan.Workload;
import java.util.List;

/** The steps of a {@link SkipGramReplica}. */
final class WordSteps extends FlexibleSteps {
  /** MLlib's default. */
  private static final double STEP_SIZE = 0.025;

  private static final double MERGED_STEP_SIZE = 0.035;
  private static final double GOSSIP_LOSS_PER_DOUBLING = 0.15;
  private static final double MAX_GOSSIP_GAIN = 12;

  @Override
  protected Choice<Double> stepSize(Workload work) {
    return work.data().layout().numTrainers() == 1
        ? new Choice<>(STEP_SIZE, "default")
        : new Choice<>(MERGED_STEP_SIZE, "merging shortens the changes of frequent words");
  }

  @Override
  protected Choice<Optimizer> optimizer(
      Workload work, double stepSize, double rowsPerUpdate, int numInFlight) {
    return new Choice<>(
        new WordSgd(),
        "float32 steps of at most "
            + SkipGramReplica.MAX_STEP_SIZE
            + " that shrink with a word's updates");
  }

  /**
   * Returns the gain of the rarest words, whose changes are summed. A gossip node trains on its own
   * scaled change until that has spread, so it takes less.
   */
  @Override
  protected double localGain(Workload work, double stepSize, Method.Family mode, int numReplicas) {
    return mode.isAdaptiveGossip()
        ? Math.min(
            MAX_GOSSIP_GAIN, numReplicas / (1 + GOSSIP_LOSS_PER_DOUBLING * doublings(numReplicas)))
        : numReplicas;
  }

  @Override
  protected double outerMomentum(Method.Family mode, int numReplicas) {
    return 0;
  }

  /** A round also converts every vector to float32 and back, and scales its change. */
  @Override
  protected double relativeExchangeCost() {
    return 3;
  }

  /**
   * Vectors grow from small random values, and only exchanges let all replicas' growth compound.
   */
  @Override
  protected double minExchanges(Method.Family mode, int numReplicas) {
    if (numReplicas == 1) {
      return super.minExchanges(mode, numReplicas); // Step sizes change only between rounds.
    }
    return (mode.isAdaptiveGossip() && numReplicas > 2 ? 6 : 4) * doublings(numReplicas);
  }

  /** Plain steps, whose sizes the replica chooses by word. The trainer averages across rounds. */
  private record WordSgd() implements Optimizer {
    @Override
    public String name() {
      return "skip-gram SGD";
    }

    @Override
    public List<String> stateNames() {
      return List.of();
    }

    @Override
    public double shareOfLatest(long update) {
      return new OuterStep().shareOfLatest(update);
    }

    @Override
    public void apply(Slice slice, Derivatives gradient, double stepSize, long update) {
      new Sgd().apply(slice, gradient, stepSize, update);
    }
  }

  private static double doublings(int numReplicas) {
    return Math.log(numReplicas) / Math.log(2);
  }
}
