package dev.triptych.gossip.train;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.OptimizerState;
import dev.triptych.core.stealing.LeasedSteps;
import dev.triptych.core.training.Cores;
import dev.triptych.core.training.LocalTrainer;
import dev.triptych.core.training.LocalWork;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.rounds.GossipNode;
import dev.triptych.spark.data.WorkerRows;
import dev.triptych.spark.worker.Pacer;
import dev.triptych.spark.worker.Worker;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/** The gradient of a worker's own mini-batches, at the worker's pace. Used by one thread. */
final class LocalGradient {

  private final Pacer pacer;

  LocalGradient(RunSettings run, Worker worker) {
    this.pacer = new Pacer(run.stragglers(), worker.index(), worker.batches(run).shareOfEpoch());
  }

  /**
   * Returns the gradients of any mini-batches, as functions of the weights and their target array.
   */
  static LeasedSteps.Maker<BiConsumer<double[], double[]>> of(Objective objective) {
    return (batches, position, step) ->
        (weights, gradient) -> objective.batchGradient(batches, position, 1, weights, gradient);
  }

  /**
   * Returns the result of a node's local work: a gradient, or a change that stands in for one. The
   * node keeps the optimizer's state.
   */
  static GossipNode.Gradient ofRounds(
      Segment segment, WorkerRows rows, int number, Cores cores, Supplier<NodeState> node) {
    Steps steps = segment.run().steps();
    LocalWork local = steps.local();
    BatchStream batches = rows.batches(steps.inner().batchSize(), segment.run().seed(), number);
    LocalTrainer trainer = local.open(segment.objective(), batches, cores);
    return (round, weights, change) -> {
      OptimizerState state = node.get().optimizerState();
      trainer.train(batches, round, weights, state.first(), state.numUpdates(), change);
      if (local.merge().hasVelocity()) {
        local.merge().accelerate(change, node.get().velocity());
      }
    };
  }

  /** An interrupt shortens a slow worker's sleep and stays for the thread's next wait. */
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
