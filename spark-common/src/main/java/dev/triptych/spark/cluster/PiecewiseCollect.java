package dev.triptych.spark.cluster;

import dev.triptych.spark.rdd.GroupedRdd;
import java.util.List;
import java.util.function.Consumer;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;

/**
 * Brings an RDD to the driver in jobs whose results stay below {@code spark.driver.maxResultSize}.
 */
public final class PiecewiseCollect {

  private PiecewiseCollect() {}

  /**
   * Passes the elements to an action, in order.
   *
   * @param totalBytes of all partitions, which must be of similar size
   */
  public static <T> void forEach(JavaRDD<T> rdd, long totalBytes, String what, Consumer<T> action) {
    forEach(rdd, totalBytes, maxResultBytes(rdd.context()) / 2, what, action);
  }

  /** The same in jobs whose results take about {@code jobBytes}. */
  public static <T> void forEach(
      JavaRDD<T> rdd, long totalBytes, long jobBytes, String what, Consumer<T> action) {
    int count = rdd.getNumPartitions();
    int perJob =
        (int) Math.max(1, Math.min(count, (double) jobBytes / (double) totalBytes * count));
    for (int[] partitions : GroupedRdd.consecutive(count, perJob)) {
      for (List<T> elements :
          WatchedJob.run(
              JavaSparkContext.fromSparkContext(rdd.context()),
              what,
              () -> rdd.collectPartitions(partitions))) {
        elements.forEach(action);
      }
    }
  }

  /** Returns the limit on the results of one job. */
  public static long maxResultBytes(SparkContext spark) {
    long limit = spark.conf().getSizeAsBytes("spark.driver.maxResultSize", "1g");
    return limit == 0 ? Long.MAX_VALUE : limit;
  }
}
