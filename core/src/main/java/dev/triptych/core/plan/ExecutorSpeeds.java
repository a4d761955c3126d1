package dev.triptych.core.plan;

import static dev.triptych.core.plan.Choice.text;

import dev.triptych.core.training.Decision;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The executors that read their part of the input much more slowly than the median one. All others
 * count as equally fast, so that noise does not change a plan.
 *
 * @param slow the fastest first
 */
public record ExecutorSpeeds(List<Executor> slow) {
  public static final ExecutorSpeeds EQUAL = new ExecutorSpeeds(List.of());

  private static final String TOPIC = "Slow hosts";
  private static final String EQUAL_SHARE = "as many rows there as elsewhere";

  private static final double MAX_SPEED = 0.5;

  /** Starting a task or a pause of the collector can take this long on any executor. */
  private static final double NOISE_NANOS = 2e8;

  /** Limits the number of blocks. Work stealing makes up for the rest of a larger difference. */
  private static final int MAX_SHARES = 8;

  /** An executor with its speed relative to the median one. */
  public record Executor(String id, String host, double speed) {}

  /** One or several reading tasks of an executor. */
  public record Task(String executor, String host, long work, long nanos) implements Serializable {
    private Task plus(Task other) {
      return new Task(executor, host, work + other.work, nanos + other.nanos);
    }

    private double rate() {
      return (double) work / (double) Math.max(1, nanos);
    }
  }

  /** Compares the executors of some tasks. A task without rows says nothing about its executor. */
  public static ExecutorSpeeds of(Collection<Task> tasks) {
    List<Task> totals =
        tasks.stream()
            .filter(task -> task.work > 0)
            .collect(Collectors.toMap(Task::executor, task -> task, Task::plus, TreeMap::new))
            .values()
            .stream()
            .sorted(Comparator.comparingDouble(Task::rate).reversed())
            .toList();
    if (totals.isEmpty()) {
      return EQUAL;
    }
    double usual = totals.get((totals.size() - 1) / 2).rate();
    return new ExecutorSpeeds(
        totals.stream()
            .filter(all -> all.rate() < MAX_SPEED * usual)
            .filter(all -> (double) all.nanos - (double) all.work / usual > NOISE_NANOS)
            .map(all -> new Executor(all.executor, all.host, all.rate() / usual))
            .toList());
  }

  /** Returns the speed of an executor, which is 1 unless it is slow. */
  public double of(String id) {
    return slow.stream().filter(e -> e.id.equals(id)).mapToDouble(Executor::speed).max().orElse(1);
  }

  /** Returns the speed of each replica's executor. Replicas take the fastest executors first. */
  double[] ofReplicas(int count, int numExecutors) {
    int numUsual = Math.max(1, numExecutors - slow.size());
    return IntStream.range(0, count)
        .map(replica -> replica % numExecutors - numUsual)
        .mapToDouble(rank -> rank < 0 ? 1 : slow.get(rank).speed)
        .toArray();
  }

  /** Returns small whole numbers that are about proportional to the speeds of the replicas. */
  List<Integer> shares(int count, int numExecutors) {
    double[] speeds = ofReplicas(count, numExecutors);
    double slowest = Arrays.stream(speeds).min().orElse(1);
    double usual = Math.min(MAX_SHARES, Math.ceil(1 / slowest));
    return Arrays.stream(speeds).mapToObj(speed -> (int) Math.max(1, usual * speed)).toList();
  }

  /** Returns the plan's line for replicas with these shares of the rows, if an executor is slow. */
  List<Decision> lines(List<Integer> shares, int numExecutors) {
    if (slow.isEmpty()) {
      return List.of();
    }
    int numUsed = Math.min(numExecutors, shares.size()) - (numExecutors - slow.size());
    String use =
        numUsed <= 0
            ? "no replica there"
            : shares.stream().distinct().count() > 1 ? "fewer rows there" : EQUAL_SHARE;
    String evidence =
        slow.stream()
            .map(
                e ->
                    text(
                        "executor %s on %s read the input at %.0f%% of the usual speed",
                        e.id, e.host, 100 * e.speed))
            .collect(Collectors.joining("; "));
    return List.of(new Decision(TOPIC, use, evidence));
  }

  /** Returns the line of a plan that names slow executors, if it has one. */
  public static Optional<Decision> lineIn(List<Decision> plan) {
    return plan.stream().filter(line -> line.topic().equals(TOPIC)).findFirst();
  }

  /** Returns the line of a plan that spares slow executors their equal share, or null. */
  public static @Nullable Decision spared(List<Decision> plan) {
    return lineIn(plan).filter(line -> !line.value().equals(EQUAL_SHARE)).orElse(null);
  }

  /** Notices that a replica has become much slower than it was before. Not thread-safe. */
  public static final class Slowdown {
    /** One or two long intervals can be a checkpoint or a server's failover. */
    private static final int MIN_INTERVALS = 3;

    private long rounds = -1;
    private long nanos;
    private long usualRounds;
    private long usualNanos;
    private int numSlowIntervals;
    private double lostNanos;

    /**
     * Returns the time that the current slowdown has cost, or 0. Moving once that exceeds the cost
     * of a move is at most twice as costly as the best choice in hindsight.
     */
    public double observe(long roundsNow, long nanosNow) {
      if (rounds <= 0) {
        // The first round includes loading the rows.
        rounds = roundsNow;
        nanos = nanosNow;
      } else if (roundsNow > rounds && nanosNow - nanos > NOISE_NANOS) {
        add(roundsNow - rounds, nanosNow - nanos);
        rounds = roundsNow;
        nanos = nanosNow;
      }
      return numSlowIntervals < MIN_INTERVALS ? 0 : lostNanos;
    }

    private void add(long numRounds, long interval) {
      double expected =
          (double) usualNanos * (double) numRounds / (double) Math.max(1, usualRounds);
      if (usualRounds > 0 && expected < MAX_SPEED * (double) interval) {
        numSlowIntervals++;
        lostNanos += (double) interval - expected;
      } else {
        numSlowIntervals = 0;
        lostNanos = 0;
        usualRounds += numRounds;
        usualNanos += interval;
      }
    }
  }
}
