package dev.triptych.spark.cluster;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.AccumulableInfo;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerExecutorMetricsUpdate;
import org.apache.spark.util.AccumulatorContext;
import org.apache.spark.util.AccumulatorV2;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Learns from the executors' heartbeats which stages are reading input, cached blocks included.
 * Spark's status store can lack these metrics until a task ends. Thread-safe.
 */
final class TaskReads extends SparkListener implements AutoCloseable {
  private final SparkContext spark;
  private final Map<Long, Long> readByTask = new ConcurrentHashMap<>();
  private final Map<Integer, Long> advancesByStage = new ConcurrentHashMap<>();
  private boolean isListening;

  TaskReads(SparkContext spark) {
    this.spark = spark;
  }

  /** Counts the heartbeats in which a task of the stage had read more, since the first call. */
  synchronized long advances(int stage) {
    if (!isListening) {
      WatchedJob.listen(spark, this); // Short jobs never get here.
      isListening = true;
    }
    return advancesByStage.getOrDefault(stage, 0L);
  }

  @Override
  public void onExecutorMetricsUpdate(SparkListenerExecutorMetricsUpdate heartbeat) {
    for (var task : CollectionConverters.asJava(heartbeat.accumUpdates())) {
      long read =
          CollectionConverters.asJava(task._4()).stream().mapToLong(TaskReads::amountRead).sum();
      Long before = readByTask.put((Long) task._1(), read);
      if (read > (before == null ? 0 : before)) {
        advancesByStage.merge((Integer) task._2(), 1L, Long::sum);
      }
    }
  }

  /** Heartbeats identify a metric by its accumulator, whose name only the driver has. */
  private static long amountRead(AccumulableInfo metric) {
    Option<AccumulatorV2<?, ?>> known = AccumulatorContext.get(metric.id());
    String name = known.isEmpty() || known.get().name().isEmpty() ? "" : known.get().name().get();
    boolean isRead =
        name.startsWith("internal.metrics.input.")
            || name.startsWith("internal.metrics.shuffle.read.");
    return isRead && metric.update().isDefined() && metric.update().get() instanceof Long amount
        ? amount
        : 0;
  }

  @Override
  public synchronized void close() {
    if (isListening) {
      spark.removeSparkListener(this);
    }
  }
}
