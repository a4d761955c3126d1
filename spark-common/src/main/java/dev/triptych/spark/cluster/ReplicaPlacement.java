package dev.triptych.spark.cluster;

import dev.triptych.core.plan.ExecutorSpeeds;
import dev.triptych.spark.rdd.Placement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.api.java.JavaRDD;

/**
 * The executors of the fit on this thread, which are the fastest. Among equally fast ones,
 * concurrent fits spread over the cluster. Successive fits return to the same executors, whose code
 * is already compiled, so one's time predicts the next.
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
   * Returns the same RDD, with each replica's share of consecutive partitions on its executor.
   *
   * @param shares by replica; none to leave the placement to Spark
   */
  public static <T> JavaRDD<T> placed(JavaRDD<T> rdd, List<Integer> shares, ExecutorSpeeds speeds) {
    Map<String, String> locations = TaskSlots.executors(rdd.context());
    if (shares.isEmpty() || locations.isEmpty()) {
      return rdd;
    }
    List<String> executors = choose(locations.keySet(), shares.size(), speeds);
    List<String> byShare = new ArrayList<>();
    for (int replica = 0; replica < shares.size(); replica++) {
      String executor = executors.get(replica % executors.size());
      byShare.addAll(Collections.nCopies(shares.get(replica), locations.get(executor)));
    }
    int length = rdd.getNumPartitions();
    return Placement.preferring(
        rdd,
        IntStream.range(0, length)
            .mapToObj(p -> byShare.get((int) ((long) p * byShare.size() / length)))
            .toList());
  }

  /**
   * Returns a view of cached partitions, in which other executors fetch those that a slow one has
   * beyond the share that suits its speed.
   */
  public static <T> JavaRDD<T> balanced(JavaRDD<T> cached, ExecutorSpeeds speeds) {
    Map<String, String> locations = TaskSlots.executors(cached.context());
    if (speeds.slow().isEmpty() || locations.isEmpty()) {
      return cached;
    }
    List<String> holders = Placement.locations(cached);
    double usualShare = holders.size() / locations.keySet().stream().mapToDouble(speeds::of).sum();
    Map<String, Integer> numTasks = new TreeMap<>();
    locations.keySet().forEach(id -> numTasks.put(id, Collections.frequency(holders, id)));
    ToDoubleFunction<String> timeWithOneMore =
        id -> (numTasks.getOrDefault(id, 0) + 1) / speeds.of(id);
    List<String> preferred = new ArrayList<>();
    for (String holder : holders) {
      String id = holder;
      if (!locations.containsKey(id)
          || (speeds.of(id) < 1 && numTasks.getOrDefault(id, 0) > usualShare * speeds.of(id))) {
        numTasks.computeIfPresent(id, (key, count) -> count - 1);
        id = Collections.min(numTasks.keySet(), Comparator.comparingDouble(timeWithOneMore));
        numTasks.merge(id, 1, Integer::sum);
      }
      preferred.add(locations.get(id));
    }
    return Placement.preferring(cached, preferred);
  }

  /**
   * Returns the IDs of at most {@code count} executors: the fastest, among them those that this fit
   * has, then the least used.
   */
  public static List<String> choose(
      Collection<String> executors, int count, ExecutorSpeeds speeds) {
    synchronized (RUNNING) {
      List<String> own = RUNNING.getOrDefault(Thread.currentThread(), new ArrayList<>());
      Map<String, Integer> numFits = new HashMap<>();
      RUNNING
          .values()
          .forEach(taken -> taken.forEach(each -> numFits.merge(each, 1, Integer::sum)));
      own.retainAll(executors);
      List<String> chosen =
          executors.stream()
              .sorted(
                  Comparator.comparingDouble((String each) -> -speeds.of(each))
                      .thenComparing(each -> own.contains(each) ? own.indexOf(each) : own.size())
                      .thenComparing(each -> numFits.getOrDefault(each, 0))
                      .thenComparing(Comparator.naturalOrder()))
              .limit(count)
              .toList();
      own.addAll(ListUtils.removeAll(chosen, own));
      return chosen;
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
