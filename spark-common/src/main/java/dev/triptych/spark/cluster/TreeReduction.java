package dev.triptych.spark.cluster;

import dev.triptych.spark.rdd.GroupedRdd;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.BinaryOperator;
import org.apache.spark.HashPartitioner;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import scala.Tuple2;

/**
 * Merges one value per partition in partition order, so that sums repeat bit for bit. Large values
 * are merged on executors, which hold two at a time, and only the total reaches the driver.
 */
public final class TreeReduction {
  /** The default of MLlib's {@code aggregationDepth}. */
  public static final int DEFAULT_DEPTH = 2;

  private static final long MAX_COLLECTED_BYTES = 64L << 20;

  private TreeReduction() {}

  /** Merges two values; may modify and return the first. */
  public interface Merge<T> extends BinaryOperator<T>, Serializable {}

  /** Returns true if the driver should collect so many values of this size directly. */
  public static boolean fitsDriver(SparkContext spark, int numValues, long bytesEach) {

    long total = numValues * bytesEach;
    return numValues == 1
        || ((numValues == 2 || total <= MAX_COLLECTED_BYTES)
            && total <= Collect.maxResultBytes(spark) / 2);
  }

  /** Runs a Spark job with at most {@code depth} levels. Values may exceed their estimate. */
  public static <T> T reduce(JavaRDD<T> values, Merge<T> merge, long bytesEach, int depth) {
    JavaRDD<T> level = values;
    if (!fitsDriver(values.context(), values.getNumPartitions(), bytesEach)) {
      int fanIn = fanIn(values, bytesEach, depth);
      while (level.getNumPartitions() > 1) {
        level = nextLevel(level, merge, fanIn);
      }
    }
    List<T> total = new ArrayList<>(1);
    Collect.forEach(
        level, value -> total.add(total.isEmpty() ? value : merge.apply(total.remove(0), value)));
    return total.get(0);
  }

  /** Returns how many consecutive values {@link #reduce} merges into one at each level. */
  public static int fanIn(JavaRDD<?> values, long bytesEach, int depth) {
    int count = values.getNumPartitions();
    return fitsDriver(values.context(), count, bytesEach)
        ? count
        : Math.max(2, (int) Math.ceil(Math.pow(count, 1.0 / depth)));
  }

  /** Merges values in this JVM, in the order of {@link #reduce}. */
  public static <T> T reduceLocally(List<T> values, Merge<T> merge, int fanIn) {
    if (values.size() <= fanIn) {
      return fold(values.iterator(), merge);
    }
    return reduceLocally(
        Arrays.stream(GroupedRdd.consecutive(values.size(), fanIn))
            .map(group -> fold(Arrays.stream(group).mapToObj(values::get).iterator(), merge))
            .toList(),
        merge,
        fanIn);
  }

  /** Every value gets its own shuffle partition, because a reducer's fetch order is arbitrary. */
  private static <T> JavaRDD<T> nextLevel(JavaRDD<T> level, Merge<T> merge, int fanIn) {
    int count = level.getNumPartitions();
    JavaRDD<T> shuffled =
        level
            .mapToPair(value -> new Tuple2<>(TaskContext.getPartitionId(), value))
            .partitionBy(new HashPartitioner(count))
            .values();
    return new GroupedRdd<T, T>(
            shuffled,
            GroupedRdd.consecutive(count, fanIn),
            (group, members) ->
                List.of(fold(GroupedRdd.inSequence(group, members), merge)).iterator(),
            List.of())
        .toJavaRDD();
  }

  private static <T> T fold(Iterator<T> values, Merge<T> merge) {
    T total = values.next();
    while (values.hasNext()) {
      total = merge.apply(total, values.next());
    }
    return total;
  }
}
