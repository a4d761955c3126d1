package dev.triptych.testing;

import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.util.ShutdownHookManager;
import scala.runtime.BoxedUnit;

/**
 * Two executor JVMs with two slots each. Consecutive tests that ask for the same settings share the
 * cluster. They may kill executors, which Spark replaces, but must not stop the session.
 */
public final class SharedCluster {
  /** Authentication, encryption of the network and the disks, and Kryo. */
  public static final Map<String, String> SECURE =
      Map.of(
          "spark.authenticate", "true",
          "spark.authenticate.secret", UUID.randomUUID().toString(),
          "spark.network.crypto.enabled", "true",
          "spark.io.encryption.enabled", "true",
          "spark.serializer", "org.apache.spark.serializer.KryoSerializer");

  static {
    // Before Spark's own hooks, which kill executors that the cluster would then try to replace.
    ShutdownHookManager.addShutdownHook(
        ShutdownHookManager.DEFAULT_SHUTDOWN_PRIORITY() + 1,
        () -> {
          SparkSessions.stopShared();
          return BoxedUnit.UNIT;
        });
  }

  private SharedCluster() {}

  /** Returns the session once both executors are ready. */
  public static SparkSession session() {
    return session(Map.of());
  }

  /** Like {@link #session()}, with settings that Spark reads only at startup. */
  public static SparkSession session(Map<String, String> extraConf) {
    return SparkSessions.sessionOf(context(extraConf));
  }

  /** Returns the context of {@link #session()}. */
  public static JavaSparkContext context() {
    return context(Map.of());
  }

  /** Returns the context of {@link #session(Map)}. */
  public static JavaSparkContext context(Map<String, String> extraConf) {
    SparkSessions.prepareSparkHome();
    Map<String, String> conf = new HashMap<>(extraConf);
    conf.put("spark.deploy.maxExecutorRetries", "-1");
    JavaSparkContext spark = SparkSessions.share("local-cluster[2,2,1024]", conf);
    await("two executors")
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofMinutes(2))
        .until(() -> isComplete(spark.sc()));
    return spark;
  }

  /** The driver notices a kill only later, so this compares its executors with the processes. */
  private static boolean isComplete(SparkContext spark) {
    var backend = (CoarseGrainedSchedulerBackend) spark.schedulerBackend();
    List<String> ids = ExecutorProcesses.running().keySet().stream().map(String::valueOf).toList();
    return ids.size() == 2
        && ids.stream().allMatch(backend::isExecutorActive)
        && backend.getExecutorIds().size() == 2
        && spark.getExecutorMemoryStatus().size() == 3; // The driver has a block manager too.
  }
}
