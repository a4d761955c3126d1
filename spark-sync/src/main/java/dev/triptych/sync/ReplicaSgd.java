package dev.triptych.sync;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.plan.ReplicaPlan;
import dev.triptych.core.training.Cores;
import dev.triptych.core.training.LocalTrainer;
import dev.triptych.core.training.MergeRule;
import dev.triptych.core.training.ModelReplica;
import dev.triptych.core.training.Steps;
import dev.triptych.spark.data.WorkerRows;
import java.io.Serializable;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Synchronous training of {@link ModelReplica}s: in each round all take local steps from the same
 * weights, which then move by the mean change with its momentum. The optimizers' squared gradients
 * are averaged less often, and only then is the state of a run the same everywhere, so that it can
 * be saved.
 */
final class ReplicaSgd extends AveragedSgd {

  private final int numSums;
  private final int roundsPerState;
  private final Rounds rounds;
  private final MergeRule merge;
  private double[] velocity;
  private boolean ownsWeights;

  // Null while each replica has its own.
  private double @Nullable [] sums;

  /**
   * Creates the algorithm.
   *
   * @param keepsReplicas whether the workers stay in memory from one sum to the next
   */
  ReplicaSgd(Workers workers, MiniBatches batches, boolean keepsReplicas) {
    super(workers, batches);

    Model model = batches.objective().model();
    this.numSums = ModelFamily.of(model).hasLocalOptimizerState() ? model.numParameters() : 0;
    this.roundsPerState = keepsReplicas && numSums > 0 ? ReplicaPlan.EXCHANGES_PER_STATE : 1;
    this.rounds = new Rounds(batches, numSums, workers.cores());
    this.sums = new double[numSums];
    this.merge = batches.run().steps().local().merge();
    this.velocity = new double[merge.hasVelocity() ? model.numParameters() : 0];
  }

  @Override
  double[] step(double[] weights) {
    // The result of a run is the average, so only the first weights can belong to somebody else.
    double[] next = ownsWeights || workers.sharesMemory() ? weights : weights.clone();
    ownsWeights = true;
    average = average.length == 0 ? weights.clone() : average;
    // The only replica changes the weights themselves, which saves two copies of them.
    boolean isInPlace =
        workers.sharesMemory()
            && batches.shares().length == 1
            && !merge.hasVelocity()
            && stepSize() == 1;
    int numChanges = isInPlace ? 0 : next.length;
    long round = steps();
    Rounds each = rounds;
    double[] start = sums;
    boolean sendsSums = (round + 1) % roundsPerState == 0;
    double[] sum =
        workers.sum(
            next,
            new Workers.Round(
                sendsSums ? numChanges + numSums : numChanges,
                round,
                1,
                batches.batchSize(),
                batches.objective().model().parametersPerFeature(),
                (into, shared, worker, rows) ->
                    each.train(round, start, isInPlace, into, shared, worker, rows)));
    sums = sendsSums ? Arrays.copyOfRange(sum, numChanges, sum.length) : null;
    merge.accelerate(sum, velocity);
    Kernels.axpy(-stepSize(), sum, 0, next, 0, numChanges);
    return next;
  }

  @Override
  void accept(double[] weights) {
    if (steps() == 1) {
      System.arraycopy(weights, 0, average, 0, weights.length);
    }
    super.accept(weights);
  }

  @Override
  boolean isResumable() {
    return sums != null;
  }

  @Override
  List<double[]> state(double[] weights) {
    return List.of(weights, Objects.requireNonNull(sums), velocity, average);
  }

  @Override
  void restore(List<double[]> state) {
    sums = state.get(1);
    velocity = state.get(2).clone();
    average = state.get(SlicedOptimizer.NUM_VECTORS);
  }

  /** The replicas of one process. A copy that is sent to a task starts without them. */
  private static final class Rounds implements Serializable {
    private static final long serialVersionUID = 1L;

    private final MiniBatches batches;
    private final int numSums;
    private final transient @Nullable Cores cores;
    private transient @Nullable Map<Integer, Kept> byWorker;

    @SuppressWarnings("ArrayRecordComponent")
    private record Kept(LocalTrainer replica, BatchStream rows, double[] sums) {}

    Rounds(MiniBatches batches, int numSums, Cores cores) {
      this.numSums = numSums;
      this.batches = batches;
      this.cores = cores;
    }

    private synchronized Kept of(int worker, WorkerRows rows) {
      Steps steps = batches.run().steps();
      byWorker = byWorker == null ? new HashMap<>() : byWorker;
      return byWorker.computeIfAbsent(
          worker,
          key -> {
            BatchStream own =
                new BatchStream(rows, steps.inner().batchSize(), batches.run().seed(), worker);
            Cores used = Objects.requireNonNullElse(cores, Cores.ONE);
            return new Kept(
                steps.local().open(batches.objective(), own, used), own, new double[numSums]);
          });
    }

    /** Adds a replica's share of the change, unless it trains in place, and then of its sums. */
    void train(
        long round,
        double @Nullable [] sums,
        boolean isInPlace,
        double[] into,
        double[] weights,
        int worker,
        WorkerRows rows) {
      Kept kept = of(worker, rows);
      if (sums != null) {
        System.arraycopy(sums, 0, kept.sums, 0, numSums);
      }
      int length = isInPlace ? 0 : weights.length;
      double[] change = new double[length];
      if (isInPlace) {
        kept.replica.advance(kept.rows, round, weights, kept.sums, round);
      } else {
        kept.replica.train(kept.rows, round, weights, kept.sums, round, change);
      }
      double share = batches.shares()[worker];
      Kernels.axpy(share, change, 0, into, 0, length);
      if (into.length > length) {
        Kernels.axpy(share, kept.sums, 0, into, length, numSums);
      }
    }
  }
}
