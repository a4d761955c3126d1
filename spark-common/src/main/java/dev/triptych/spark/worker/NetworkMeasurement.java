package dev.triptych.spark.worker;

import dev.triptych.core.training.LinkBytes;
import dev.triptych.spark.transport.LinkMeter;
import dev.triptych.spark.worker.WorkerGroup.TaskBody;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.spark.SparkContext;
import org.apache.spark.storage.BlockManager;
import org.apache.spark.storage.BlockManagerId;
import org.apache.spark.util.CollectionAccumulator;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * Measures the training traffic of the run on the current thread. Workers' tasks report their
 * {@link LinkMeter}. What Spark itself carries is counted by its payload, spread evenly over the
 * executors. Internal.
 */
public final class NetworkMeasurement implements AutoCloseable {
  private static final InheritableThreadLocal<NetworkMeasurement> CURRENT =
      new InheritableThreadLocal<>();

  private final String name = UUID.randomUUID().toString();
  private final String driverHost;
  private final List<String> executorHosts;
  private final CollectionAccumulator<LinkBytes> ofTasks;

  private record Metered<R>(TaskBody<R> body, String name, CollectionAccumulator<LinkBytes> report)
      implements TaskBody<R> {
    @Override
    public R run(List<Worker> workers) throws Exception {
      LinkMeter.begin(name);
      R result = body.run(workers);
      report.add(LinkMeter.take());
      return result;
    }
  }

  private NetworkMeasurement(SparkContext spark) {
    BlockManager blocks = spark.env().blockManager();
    driverHost = blocks.blockManagerId().host();
    executorHosts =
        CollectionConverters.asJava(blocks.master().getMemoryStatus()).keySet().stream()
            .filter(id -> !id.isDriver())
            .map(BlockManagerId::host)
            .toList();
    ofTasks = spark.collectionAccumulator();
    LinkMeter.begin(name);
    CURRENT.set(this);
  }

  /** Starts a measurement; returns null in local mode, which has one process. */
  public static @Nullable NetworkMeasurement start(SparkContext spark) {
    return spark.isLocal() ? null : new NetworkMeasurement(spark);
  }

  static <R> TaskBody<R> metered(TaskBody<R> body) {
    NetworkMeasurement current = CURRENT.get();
    return current == null ? body : new Metered<>(body, current.name, current.ofTasks);
  }

  /**
   * Counts the payload of a Spark job.
   *
   * @param broadcast bytes that every executor receives
   * @param shuffled bytes between all tasks
   * @param collected bytes that reach the driver
   */
  public static void countJob(long broadcast, long shuffled, long collected) {
    NetworkMeasurement current = CURRENT.get();
    if (current == null) {
      return;
    }
    List<String> hosts = current.executorHosts;
    int count = hosts.size();
    for (int k = 0; k < count; k++) {
      LinkMeter.count(current.driverHost, hosts.get(k), broadcast);
      LinkMeter.count(hosts.get(k), current.driverHost, collected / count);
      // Each link carries as much in a ring as between all pairs.
      LinkMeter.count(
          hosts.get(k), hosts.get((k + 1) % count), shuffled / count * (count - 1) / count);
    }
  }

  /** Returns the {@linkplain LinkBytes#counters counters} of the run; call it once. */
  public Map<String, Long> counters() {
    LinkBytes all = LinkMeter.take();
    ofTasks.value().forEach(all::addAll);
    return all.counters(driverHost);
  }

  @Override
  public void close() {
    CURRENT.remove();
  }
}
