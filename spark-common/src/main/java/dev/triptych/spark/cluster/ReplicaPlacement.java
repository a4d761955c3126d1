package dev.triptych.spark.cluster;

import dev.triptych.spark.rdd.Placement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;

/**
 * The executors of the fit on this thread. Concurrent fits spread over the cluster. Successive fits
 * return to the same executors, whose code is already compiled, so one's time predicts the next.
 */
public final class ReplicaPlacement implements AutoCloseable {
  private static final Map<Thread, List<String>> RUNNING = new HashMap<>();

  private final boolean isOutermost;

  /** Reserves this thread's next choice until {@link #close}. */
  public ReplicaPlacement() {
    synchronized (RUNNING) {
      isOutermost = RUNNING.putIfAbsent(Thread.currentThread(), new ArrayList<>()) == null;
    }
  }

  /**
   * Returns the same RDD, with an equal run of consecutive partitions on each replica's executor.
   *
   * @param count 0 to leave the placement to Spark
   */
  public static <T> JavaRDD<T> placed(JavaRDD<T> rdd, int count) {
    List<String> executors =
        count == 0 ? List.of() : choose(TaskSlots.executors(rdd.context()).values(), count);
    int length = rdd.getNumPartitions();
    return executors.isEmpty()
        ? rdd
        : Placement.preferring(
            rdd,
            IntStream.range(0, length)
                .mapToObj(
                    p -> executors.get((int) (((long) p * count / length) % executors.size())))
                .toList());
  }

  /** Returns at most {@code count} executors: those that this fit has, then the least used. */
  static List<String> choose(Collection<String> executors, int count) {
    synchronized (RUNNING) {
      List<String> own = RUNNING.getOrDefault(Thread.currentThread(), new ArrayList<>());
      Map<String, Integer> numFits = new HashMap<>();
      RUNNING
          .values()
          .forEach(taken -> taken.forEach(each -> numFits.merge(each, 1, Integer::sum)));
      own.retainAll(executors);
      own.addAll(
          executors.stream()
              .filter(each -> !own.contains(each))
              .sorted(
                  Comparator.comparing((String each) -> numFits.getOrDefault(each, 0))
                      .thenComparing(Comparator.naturalOrder()))
              .limit(Math.max(0, count - own.size()))
              .toList());
      return own.stream().limit(count).toList();
    }
  }

  @Override
  public void close() {
    synchronized (RUNNING) {
      if (isOutermost) {
        RUNNING.remove(Thread.currentThread());
      }
    }
  }
}
