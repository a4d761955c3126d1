package dev.triptych.sync;

import dev.triptych.core.timeline.Activity;
import dev.triptych.core.timeline.SpanRecorder;
import java.util.Map;
import java.util.TreeMap;

/**
 * The training clock of a run, and what some of its workers did on it. Time comes in as nanoseconds
 * on a clock that driver and tasks share. Not thread-safe.
 */
final class StepTimeline {
  private final Map<Integer, SpanRecorder> recorders = new TreeMap<>();
  // Of the training clock's 0; while it stands still, of nothing.
  private long zero;
  private long clock;

  /**
   * @param clock shows this at first
   */
  StepTimeline(long clock) {
    this.clock = clock;
  }

  /** Records a worker, in at most so many spans. */
  StepTimeline with(int worker, int maxSpans) {
    recorders.put(worker, new SpanRecorder(maxSpans));
    return this;
  }

  /** The clock runs on. */
  void resume(long now) {
    zero = now - clock;
  }

  /** The clock stands still. */
  void pause(long now) {
    clock = now - zero;
  }

  /** All recorded workers begin an activity. */
  void record(Activity activity, long now) {
    recorders.values().forEach(recorder -> recorder.to(activity, now - zero));
  }

  /** Reads the running clock. */
  double secondsAt(long now) {
    return (now - zero) / 1e9;
  }

  /** The clock as it stood still last. */
  double seconds() {
    return clock / 1e9;
  }

  /**
   * Adds a sum that was a Spark job, with all workers. From the last worker's part to the first
   * task of the next job all communicate: results and the next weights are under way, the driver
   * adds up and updates. A worker waits from the first task's begin until its own task has begun
   * and its turn has come there, and from its own part until the last worker's.
   *
   * @param began when it began at the driver
   * @param ended when it ended there
   */
  void addJob(WorkerTimes times, long began, long ended) {
    long first = Long.MAX_VALUE;
    long last = began;
    for (int worker : recorders.keySet()) {
      first = Math.min(first, times.arrived[worker]);
      last = Math.max(last, times.to[worker]);
    }
    for (Map.Entry<Integer, SpanRecorder> entry : recorders.entrySet()) {
      int worker = entry.getKey();
      SpanRecorder recorder = entry.getValue();
      recorder.to(Activity.COMMUNICATING, began - zero);
      recorder.to(Activity.WAITING, at(first, ended));
      recorder.to(Activity.COMMUNICATING, at(times.arrived[worker], ended));
      recorder.to(Activity.WAITING, at(times.ready[worker], ended));
      recorder.to(Activity.COMPUTING, at(times.from[worker], ended));
      recorder.to(Activity.WAITING, at(times.to[worker], ended));
      recorder.to(Activity.COMMUNICATING, at(last, ended));
    }
  }

  private long at(long time, long ended) {
    return Math.min(time, ended) - zero;
  }

  /**
   * Adds a sum among tasks that stay, seen from one of them. An exchange begins when the task's
   * last worker is done, and is communicating here: how much of it was waiting for other tasks,
   * {@link dev.triptych.core.timeline.Timeline#splitting} says. Then the task updates, and its
   * first worker goes on.
   *
   * @param summed when all workers of the task had their parts
   * @param exchanged when the sum over all tasks was there
   */
  void addExchange(WorkerTimes times, long summed, long exchanged) {
    long first = Long.MAX_VALUE;
    for (int worker : recorders.keySet()) {
      first = Math.min(first, times.from[worker]);
    }
    for (Map.Entry<Integer, SpanRecorder> entry : recorders.entrySet()) {
      SpanRecorder recorder = entry.getValue();
      // Until its turn in the task comes.
      recorder.to(Activity.WAITING, first - zero);
      recorder.to(Activity.COMPUTING, times.from[entry.getKey()] - zero);
      recorder.to(Activity.WAITING, times.to[entry.getKey()] - zero);
      recorder.to(Activity.COMMUNICATING, summed - zero);
      recorder.to(Activity.COMPUTING, exchanged - zero);
    }
  }

  /** What was recorded until the clock stood still last, by worker. */
  Map<Integer, SpanRecorder> recorders() {
    recorders.values().forEach(recorder -> recorder.end(clock));
    return recorders;
  }
}
