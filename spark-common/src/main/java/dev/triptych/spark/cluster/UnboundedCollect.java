package dev.triptych.spark.cluster;

import dev.triptych.spark.rdd.BlockStore;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.PlainCollect;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.util.SizeEstimator;

/**
 * Collects an RDD in one job, even beyond {@code spark.driver.maxResultSize}. A partition that
 * exceeds its share of that limit passes through the driver's {@link BlockStore}. Unlike with
 * {@link PiecewiseCollect}, the partitions can have any size, and all run in parallel. Internal.
 */
public final class UnboundedCollect {
  private UnboundedCollect() {}

  /** Returns the elements in order. */
  public static <T> List<T> toList(JavaRDD<T> rdd) {
    List<T> all = new ArrayList<>();
    forEach(rdd, all::add);
    return all;
  }

  /** Passes the elements to an action in order, and loads one large partition at a time. */
  @SuppressWarnings("unchecked")
  public static <T> void forEach(JavaRDD<T> rdd, Consumer<T> action) {
    int count = rdd.getNumPartitions();
    long share = PiecewiseCollect.maxResultBytes(rdd.context()) / 2 / Math.max(1, count);
    BlockStore store = BlockStore.create(rdd.context()).onDriver();
    boolean mayHaveBlocks = true;
    try {
      List<Object> results =
          PlainCollect.toList(
              new GroupedRdd<>(
                      rdd, GroupedRdd.consecutive(count, 1), new Sender<T>(store, share), List.of())
                  .toJavaRDD());
      mayHaveBlocks = results.stream().anyMatch(Integer.class::isInstance);
      for (Object result : results) {
        Object elements = result instanceof Integer index ? store.get(index, List.class) : result;
        ((List<T>)
                Objects.requireNonNull(elements, "a task's result is missing in spark.local.dir"))
            .forEach(action);
      }
    } finally {
      if (mayHaveBlocks) {
        store.remove(rdd.context());
      }
    }
  }

  /** Returns a partition as a list, or as the index of that list in the store. */
  private record Sender<T>(BlockStore store, long maxBytes)
      implements GroupedRdd.Reader<T, Object> {
    @Override
    public Iterator<Object> read(int partition, List<Iterable<T>> members) {
      List<T> elements = IteratorUtils.toList(members.get(0).iterator());
      if (SizeEstimator.estimate(elements) <= maxBytes) {
        return List.<Object>of(elements).iterator();
      }
      int index = (int) (TaskContext.get().taskAttemptId() % Integer.MAX_VALUE);
      store.put(index, elements);
      return List.<Object>of(index).iterator();
    }
  }
}
