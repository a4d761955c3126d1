package dev.triptych.sync;

import dev.triptych.core.timeline.SpanRecorder;

/** Workers whose driver counts what they do, on their clock. Not thread-safe. */
abstract class CountedWorkers implements Workers {
  /** Mini-batches that each worker has computed. */
  long batches;

  /** Payload of all messages. */
  long bytes;

  /** Time from submitting Spark jobs until their first task ran. */
  long schedulingNanos;

  /** Time inside sums; in the rest of a run the driver updates the weights. */
  long sumNanos;

  /** By worker, slow-downs included. */
  final double[] busySeconds;

  /**
   * @param timeline of a clock that runs during sums; records all workers
   */
  CountedWorkers(int numWorkers, StepTimeline timeline) {
    busySeconds = new double[numWorkers];
    for (int worker = 0; worker < numWorkers; worker++) {
      timeline.with(worker, SpanRecorder.MAX_SPANS);
    }
  }

  /** Nanoseconds on any monotonic clock. */
  abstract long now();

  abstract int numTasks();
}
