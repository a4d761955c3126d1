package dev.triptych.sync;

import dev.triptych.core.minimizer.Reduction;
import java.util.function.Supplier;

/** A model-parallel worker's connection to the others, and its training clock. One thread. */
abstract class ColumnPeers implements Reduction {
  final StepTimeline timeline;

  /** Payload that all tasks together have sent on the clock. */
  long bytes;

  /** Gradients that this worker has computed. */
  long batches;

  private final int numTasks;
  private boolean isPaused;

  ColumnPeers(StepTimeline timeline, int numTasks) {
    this.timeline = timeline;
    this.numTasks = numTasks;
  }

  /** Returns nanoseconds on a monotonic clock. */
  abstract long now();

  /** Sums over all workers; {@code isTimed} if the clock is running. */
  abstract void allReduce(double[] values, boolean isTimed);

  /** Computes a gradient over this share of the rows, in the time that a straggler would need. */
  abstract void compute(long batch, double share, Runnable gradient);

  @Override
  public final void sum(double[] values) {
    allReduce(values, !isPaused);
    bytes += isPaused ? 0 : 2L * (numTasks - 1) * Double.BYTES * values.length;
  }

  /** Does work that counts neither as time nor as traffic. */
  final <T> T offClock(Supplier<T> work) {
    timeline.pause(now());
    isPaused = true;
    try {
      return work.get();
    } finally {
      isPaused = false;
      timeline.resume(now());
    }
  }
}
