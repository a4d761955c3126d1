package dev.triptych.async.train;

import dev.triptych.core.training.SpanRecorder;
import dev.triptych.core.training.Timeline.Activity;
import dev.triptych.spark.worker.HostClock;
import java.io.Serializable;

/**
 * What one worker has done: its thread counts during a job, the driver adds up the jobs. A plain
 * class with open fields: it travels, and Spark's Kryo serializer cannot read records.
 */
final class WorkerTally implements Serializable {
  private static final long serialVersionUID = 1L;

  final int worker;
  // Its time 0 is when everybody was let go.
  final SpanRecorder recorder = new SpanRecorder(SpanRecorder.MAX_SPLIT_SPANS);
  // That time on the host's clock.
  long beganNanos;
  // Whether another attempt may have worked before.
  boolean again;
  // Gradients that were taken.
  long numPushes;
  // For the others at the start, and for weights.
  long waitNanos;

  WorkerTally(int worker) {
    this.worker = worker;
  }

  /** Everybody is let go: the worker computes from now on. */
  void begin() {
    beganNanos = HostClock.nanos();
    recorder.to(Activity.COMPUTING, 0);
  }

  /** The worker does something else from now on. */
  void now(Activity activity) {
    recorder.to(activity, HostClock.nanos() - beganNanos);
  }

  /** The worker computes, but has waited between two times of {@link HostClock}. */
  void waited(long start, long end) {
    waitNanos += end - start;
    recorder.to(Activity.WAITING, start - beganNanos);
    recorder.to(Activity.COMPUTING, end - beganNanos);
  }

  /** The job is over for the worker. */
  void end() {
    recorder.end(HostClock.nanos() - beganNanos);
  }

  /** Adds what the worker did in a job that began when the training clock showed this. */
  void add(WorkerTally job, long clockNanos) {
    recorder.append(job.recorder, clockNanos);
    numPushes += job.numPushes;
    waitNanos += job.waitNanos;
  }
}
