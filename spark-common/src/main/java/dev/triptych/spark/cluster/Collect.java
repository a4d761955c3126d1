package dev.triptych.spark.cluster;

import dev.triptych.spark.rdd.BlockStore;
import dev.triptych.spark.rdd.GroupedRdd;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.util.SizeEstimator;
import scala.reflect.ClassTag;
import scala.runtime.AbstractFunction2;

/**
 * Brings an RDD to the driver, even beyond {@code spark.driver.maxResultSize}, and without the
 * lambdas of {@code RDD.collect}: Spark's closure cleaner parses a large class file for each of
 * them, which takes longer than a small job. Internal.
 */
public final class Collect {
  private Collect() {}

  /** Returns the limit on the results of one job. */
  public static long maxResultBytes(SparkContext spark) {
    long limit = spark.conf().getSizeAsBytes("spark.driver.maxResultSize", "1g");
    return limit == 0 ? Long.MAX_VALUE : limit;
  }

  /** Returns the elements in order. */
  public static <T> List<T> toList(JavaRDD<T> rdd) {
    List<T> all = new ArrayList<>();
    forEach(rdd, all::add);
    return all;
  }

  /**
   * Passes the elements to an action in order, after one job. A partition that exceeds its share of
   * the limit passes through the driver's {@link BlockStore}, and is loaded when its turn comes.
   */
  @SuppressWarnings("unchecked")
  public static <T> void forEach(JavaRDD<T> rdd, Consumer<T> action) {
    SparkContext spark = rdd.context();
    long share = maxResultBytes(spark) / 2 / Math.max(1, rdd.getNumPartitions());
    BlockStore store = BlockStore.create(spark);
    boolean mayHaveBlocks = true;
    try {
      Object[] results =
          (Object[]) spark.runJob(rdd.rdd(), new Sender<T>(store, share), ClassTag.Object());
      mayHaveBlocks = Arrays.stream(results).anyMatch(Integer.class::isInstance);
      for (Object result : results) {
        Object partition = result instanceof Integer index ? store.receive(index) : result;
        Arrays.asList((T[]) partition).forEach(action);
      }
    } finally {
      if (mayHaveBlocks) {
        store.remove(spark);
      }
    }
  }

  /**
   * Passes the elements to an action in order, in as many jobs as bound the driver's memory.
   *
   * @param totalBytes of all partitions, which must be of similar size
   * @param jobBytes what the results of one job may take
   */
  public static <T> void inJobs(
      JavaRDD<T> rdd, long totalBytes, long jobBytes, String what, Consumer<T> action) {
    JavaSparkContext spark = JavaSparkContext.fromSparkContext(rdd.context());
    int count = rdd.getNumPartitions();
    int perJob =
        (int) Math.max(1, Math.min(count, (double) jobBytes / (double) totalBytes * count));
    for (int[] partitions : GroupedRdd.consecutive(count, perJob)) {
      for (List<T> elements :
          WatchedJob.run(spark, what, () -> rdd.collectPartitions(partitions))) {
        elements.forEach(action);
      }
    }
  }

  /** Returns a partition as an array, or as the index of that array in the store. */
  private static final class Sender<T>
      extends AbstractFunction2<TaskContext, scala.collection.Iterator<T>, Object>
      implements Serializable {
    private static final long serialVersionUID = 1L;

    private final BlockStore store;
    private final long maxBytes;

    Sender(BlockStore store, long maxBytes) {
      this.store = store;
      this.maxBytes = maxBytes;
    }

    @Override
    public Object apply(TaskContext task, scala.collection.Iterator<T> partition) {
      Object elements = partition.toArray(ClassTag.Object());
      return SizeEstimator.estimate(elements) <= maxBytes ? elements : store.send(elements);
    }
  }
}
