package dev.triptych.sync;

import dev.triptych.core.training.SpanRecorder;
import dev.triptych.core.training.Timeline;
import dev.triptych.core.training.Timeline.Activity;
import java.io.Serializable;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The training clock of a run, its traffic, and what some of its workers did. Time comes in as
 * nanoseconds on a clock that driver and tasks share. Not thread-safe.
 */
final class StepTimeline {
  /** Payload that all parties together have sent while the clock ran. */
  long bytes;

  private final Map<Integer, Tally> tallies = new TreeMap<>();
  private boolean isRunning;
  // When the running clock would have shown 0.
  private long zero;
  private long clock;

  /** What one worker has done. A plain class, because Kryo cannot read records. */
  static final class Tally implements Serializable {
    private static final long serialVersionUID = 1L;

    final int worker;
    final SpanRecorder spans;
    long usedBatches;
    // Counted only where mini-batches can be dropped.
    long begunBatches;
    double busySeconds;

    Tally(int worker, int maxSpans) {
      this.worker = worker;
      this.spans = new SpanRecorder(maxSpans);
    }
  }

  /** When one worker computed its part of a sum. A plain class, for Kryo. */
  static final class Turn implements Serializable {
    private static final long serialVersionUID = 1L;

    final int worker;
    final long from;
    final long to;
    // When its task began, and when that had the weights.
    long arrived;
    long ready;

    Turn(int worker, long from, long to) {
      this.worker = worker;
      this.from = from;
      this.to = to;
      this.arrived = from;
      this.ready = from;
    }

    double seconds() {
      return (to - from) / 1e9;
    }
  }

  /** Follows all workers of a run, on a clock that is paused at {@code clockNanos}. */
  StepTimeline(long clockNanos, int numWorkers) {
    this(clockNanos, IntStream.range(0, numWorkers), SpanRecorder.MAX_SPANS);
  }

  StepTimeline(long clockNanos, IntStream workers, int maxSpans) {
    this.clock = clockNanos;
    workers.forEach(worker -> tallies.put(worker, new Tally(worker, maxSpans)));
  }

  void resume(long now) {
    zero = now - clock;
    isRunning = true;
  }

  void pause(long now) {
    clock = now - zero;
    isRunning = false;
  }

  boolean isRunning() {
    return isRunning;
  }

  /** Adds time to the paused clock. */
  void advance(double seconds) {
    clock += Math.round(seconds * 1e9);
  }

  /** Reads the paused clock. */
  double seconds() {
    return clock / 1e9;
  }

  /** Reads the running clock. */
  double secondsAt(long now) {
    return (now - zero) / 1e9;
  }

  /** Counts a ring all-reduce, unless the clock is paused. */
  void countAllReduce(int numTasks, int length) {
    bytes += isRunning ? 2L * (numTasks - 1) * Double.BYTES * length : 0;
  }

  /** Notes that all workers begin an activity. */
  void record(Activity activity, long now) {
    tallies.values().forEach(tally -> tally.spans.to(activity, now - zero));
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
  void addJob(List<Turn> turns, int numBatches, long began, long ended) {
    long first = turns.stream().mapToLong(turn -> turn.arrived).min().orElse(began);
    long last = turns.stream().mapToLong(turn -> turn.to).reduce(began, Math::max);
    for (Turn turn : turns) {
      SpanRecorder spans = count(turn, numBatches);
      spans.to(Activity.COMMUNICATING, began - zero);
      spans.to(Activity.WAITING, at(first, ended));
      spans.to(Activity.COMMUNICATING, at(turn.arrived, ended));
      spans.to(Activity.WAITING, at(turn.ready, ended));
      spans.to(Activity.COMPUTING, at(turn.from, ended));
      spans.to(Activity.WAITING, at(turn.to, ended));
      spans.to(Activity.COMMUNICATING, at(last, ended));
    }
  }

  private long at(long time, long ended) {
    return Math.min(time, ended) - zero;
  }

  /**
   * Adds a sum among tasks that stay, seen from one of them. An exchange begins when the task's
   * last worker is done, and is communicating here: how much of it was waiting for other tasks,
   * {@link Timeline#splitting} says. Then the task updates, and its first worker goes on.
   *
   * @param summed when all workers of the task had their parts
   * @param exchanged when the sum over all tasks was there
   */
  void addExchange(List<Turn> turns, int numBatches, long summed, long exchanged) {
    long first = turns.stream().mapToLong(turn -> turn.from).min().orElse(summed);
    for (Turn turn : turns) {
      SpanRecorder spans = count(turn, numBatches);
      spans.to(Activity.WAITING, first - zero); // Until its turn in the task comes.
      spans.to(Activity.COMPUTING, turn.from - zero);
      spans.to(Activity.WAITING, turn.to - zero);
      spans.to(Activity.COMMUNICATING, summed - zero);
      spans.to(Activity.COMPUTING, exchanged - zero);
    }
  }

  private SpanRecorder count(Turn turn, int numBatches) {
    Tally tally = tally(turn.worker);
    tally.usedBatches += numBatches;
    tally.busySeconds += turn.seconds();
    return tally.spans;
  }

  Tally tally(int worker) {
    return Objects.requireNonNull(tallies.get(worker));
  }

  /** Ends the workers' spans where the clock is paused, and returns their tallies in order. */
  List<Tally> end() {
    tallies.values().forEach(tally -> tally.spans.end(clock));
    return List.copyOf(tallies.values());
  }
}
