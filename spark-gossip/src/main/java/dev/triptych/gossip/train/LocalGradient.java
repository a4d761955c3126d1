package dev.triptych.gossip.train;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.OptimizerState;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.stealing.LeasedSteps;
import dev.triptych.core.training.Cores;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.LocalTrainer;
import dev.triptych.core.training.RunSettings;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.rounds.GossipNode;
import dev.triptych.spark.data.WorkerRows;
import dev.triptych.spark.worker.Pacer;
import dev.triptych.spark.worker.Worker;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** The gradient of a worker's own mini-batches, at the worker's pace. Used by one thread. */
final class LocalGradient implements GossipNode.Gradient {
  private final Objective objective;
  private final BatchStream sampler;
  private final Pacer pacer;

  LocalGradient(Objective objective, RunSettings run, Worker worker) {
    this.objective = objective;

    this.sampler = worker.batches(run);
    this.pacer = new Pacer(run.stragglers(), worker.index(), sampler.shareOfEpoch());
  }

  /**
   * Returns the gradients of any mini-batches, as functions of the weights and their target array.
   */
  static LeasedSteps.Maker<BiConsumer<double[], double[]>> of(Objective objective) {
    return (batches, position, step) ->
        (weights, gradient) -> objective.batchGradient(batches, position, 1, weights, gradient);
  }

  /**
   * Returns a replica's change, which stands in for a gradient. The node keeps its optimizer's
   * state.
   */
  static GossipNode.Gradient ofReplica(
      Segment segment, WorkerRows rows, int number, Cores cores, Supplier<NodeState> node) {
    LocalSteps local = Objects.requireNonNull(segment.run().steps().local());
    BatchStream batches = rows.batches(local.steps().batchSize(), segment.run().seed(), number);
    Objective objective = segment.objective();
    LocalTrainer replica =
        ModelFamily.of(objective.model()).replica(objective, local, batches, cores);
    return (round, weights, change) -> {
      OptimizerState state = node.get().optimizerState();
      replica.train(batches, round, weights, state.first(), state.numUpdates(), change);
      if (local.merge().hasVelocity()) {
        local.merge().accelerate(change, node.get().velocity());
      }
    };
  }

  /** An interrupt shortens a slow worker's sleep and stays for the thread's next wait. */
  @Override
  public void at(long step, double[] weights, double[] gradient) {
    paced(step, () -> objective.batchGradient(sampler, step, 1, weights, gradient));
  }

  void paced(long step, Runnable computation) {
    long begin = System.nanoTime();
    computation.run();
    try {
      pacer.finish(step, begin);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Seconds spent in mini-batches so far. */
  double seconds() {
    return pacer.busySeconds();
  }
}
