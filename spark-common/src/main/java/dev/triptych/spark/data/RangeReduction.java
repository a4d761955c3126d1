package dev.triptych.spark.data;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.read.ReadFailure;
import java.io.Serializable;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.HashPartitioner;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import scala.Tuple2;

/**
 * Merges feature statistics range by range. Spark holds about four copies of a task's result while
 * it is in transit, so large statistics must not travel in one piece.
 */
final class RangeReduction {
  /** What one task merges, from all workers together. */
  private static final long RANGE_BYTES = 16L << 20;

  private static final long MAX_JOB_BYTES = 64L << 20;

  private RangeReduction() {}

  /** Copies the statistics of one range. */
  interface Slicer<T> extends Serializable {
    T slice(T whole, int range);
  }

  /** Returns true if one worker's statistics are too large for a single result. */
  static boolean isNeeded(SparkContext spark, long bytesEach) {
    return bytesEach > jobBytes(spark);
  }

  private static long jobBytes(SparkContext spark) {
    return Math.min(
        Math.min(MAX_JOB_BYTES, Runtime.getRuntime().maxMemory() / 16),
        Collect.maxResultBytes(spark) / 2);
  }

  /** Returns the first position of each range, followed by {@code width}. */
  static int[] bounds(SparkContext spark, int width, long bytesOfAllWorkers) {
    long rangeBytes = Math.min(RANGE_BYTES, jobBytes(spark) / 2);
    EvenRanges ranges =
        new EvenRanges(width, (int) Math.min(width, 1 + bytesOfAllWorkers / rangeBytes));
    return IntStream.rangeClosed(0, ranges.count()).map(r -> (int) ranges.start(r)).toArray();
  }

  /**
   * Merges the values range by range, and joins the statistics of the ranges on the driver. Values
   * are merged in partition order, so that sums repeat bit for bit.
   */
  static <T> FeatureStatistics reduce(
      JavaRDD<T> values,
      int[] bounds,
      Slicer<T> slicer,
      TreeReduction.Merge<T> merge,
      int fanIn,
      Function<T, FeatureStatistics> statistics) {
    int count = bounds.length - 1;
    JavaRDD<Tuple2<T, Integer>> totals =
        values
            .flatMapToPair(
                whole -> {
                  int worker = TaskContext.getPartitionId();
                  return IteratorUtils.transformedIterator(
                      IntStream.range(0, count).iterator(),
                      range ->
                          new Tuple2<>(range, new Tuple2<>(worker, slicer.slice(whole, range))));
                })
            .partitionBy(new HashPartitioner(count))
            .values()
            .glom()
            .map(
                parts -> {
                  List<T> ordered =
                      parts.stream()
                          .sorted(Comparator.comparingInt(Tuple2::_1))
                          .map(Tuple2::_2)
                          .toList();
                  return new Tuple2<>(
                      TreeReduction.reduceLocally(ordered, merge, fanIn),
                      bounds[TaskContext.getPartitionId()]);
                });
    FeatureStatistics joined = new FeatureStatistics(bounds[count]);
    return ReadFailure.unwrapped(
        () -> {
          Collect.inJobs(
              totals,
              FeatureSums.STATISTICS_BYTES * bounds[count],
              jobBytes(values.context()),
              "feature statistics",
              total -> {
                FeatureStatistics part = statistics.apply(total._1());
                part.copyTo(joined, 0, part.numFeatures(), k -> total._2() + k);
              });
          return joined;
        });
  }
}
