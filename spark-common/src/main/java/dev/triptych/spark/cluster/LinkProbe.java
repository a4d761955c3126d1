package dev.triptych.spark.cluster;

import dev.triptych.core.plan.Replicas;
import dev.triptych.core.plan.Resources;
import dev.triptych.spark.rdd.Placement;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.WeakHashMap;
import java.util.function.Function;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.storage.BlockManager;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.StorageLevel;
import org.apache.spark.util.io.ChunkedByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Option;

/**
 * Measures the link between two executors, once per application. One fetches a cached block from
 * the other, with Spark's own ports, security and timeouts.
 */
public final class LinkProbe {
  private static final Logger LOG = LoggerFactory.getLogger(LinkProbe.class);

  private static final int BYTES = 16 << 20;

  /** The first fetches also connect and warm up the JVM, so the fastest one counts. */
  private static final int MAX_FETCHES = 16;

  private static final long ENOUGH_NANOS = 1_000_000_000L;

  private static final Map<SparkContext, Double> MEASURED =
      Collections.synchronizedMap(new WeakHashMap<>());

  private LinkProbe() {}

  /** Plans replicas, and again with a measured link if that can change them. */
  public static @Nullable Replicas plan(
      SparkContext spark, Resources resources, Function<Resources, @Nullable Replicas> planner) {
    Replicas first = planner.apply(resources);
    return first != null && first.dependOnNetwork()
        ? planner.apply(measured(spark, resources))
        : first;
  }

  /**
   * Returns the resources with a measured link, or unchanged if it is set or cannot be measured.
   */
  public static Resources measured(SparkContext spark, Resources resources) {
    if (spark.conf().contains(TaskSlots.LINK_SPEED)) {
      return resources;
    }
    Double known = MEASURED.get(spark);
    double speed = known != null ? known : measure(JavaSparkContext.fromSparkContext(spark));
    if (speed == 0) {
      LOG.warn(
          "could not measure the link between executors; set {} to its speed",
          TaskSlots.LINK_SPEED);
      return resources;
    }
    return resources.withMeasuredLink(MEASURED.computeIfAbsent(spark, key -> speed));
  }

  private static double measure(JavaSparkContext spark) {
    // Sorted by host, so the first and the last differ in it if any do.
    List<String> executors = TaskSlots.executors(spark.sc()).values().stream().sorted().toList();
    if (executors.size() < 2) {
      return 0;
    }
    JavaRDD<byte[]> block = taskOn(spark, executors.get(0)).map(task -> incompressible());
    int id = block.setName("link probe").persist(StorageLevel.MEMORY_AND_DISK_SER()).id();
    try {
      return WatchedJob.run(
          spark,
          "measuring the link between executors",
          () -> {
            block.count();
            return taskOn(spark, executors.get(executors.size() - 1))
                .map(task -> fetch(id))
                .first();
          });
    } finally {
      block.unpersist(false);
    }
  }

  private static JavaRDD<Integer> taskOn(JavaSparkContext spark, String executor) {
    return Placement.preferring(spark.parallelize(List.of(0), 1), List.of(executor));
  }

  private static byte[] incompressible() {
    byte[] bytes = new byte[BYTES];
    new SplittableRandom(0).nextBytes(bytes);
    return bytes;
  }

  /** Returns bytes per second, or 0 if the block is lost or Spark ran both tasks in one place. */
  private static double fetch(int rddId) {
    BlockManager blocks = SparkEnv.get().blockManager();
    RDDBlockId id = new RDDBlockId(rddId, 0);
    if (blocks.getStatus(id).isDefined()) {
      return 0;
    }
    double fastest = 0;
    long deadline = System.nanoTime() + ENOUGH_NANOS;
    for (int k = 0; k < 2 || (k < MAX_FETCHES && System.nanoTime() - deadline < 0); k++) {
      long start = System.nanoTime();
      Option<ChunkedByteBuffer> bytes = blocks.getRemoteBytes(id);
      if (bytes.isEmpty()) {
        break;
      }
      fastest = Math.max(fastest, 1e9 * BYTES / (double) (System.nanoTime() - start));
    }
    return fastest;
  }
}
