package dev.triptych.async.plugin;

import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.rdd.Placement;
import dev.triptych.spark.transport.Address;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.WeakHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntSupplier;
import org.apache.spark.ExecutorAllocationManager;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.api.plugin.DriverPlugin;
import org.apache.spark.api.plugin.PluginContext;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerExecutorRemoved;
import org.jspecify.annotations.Nullable;
import scala.collection.immutable.Map$;

/**
 * The parameter servers of the executors, by executor id, while the application runs. It is the
 * plugin's side on the driver, or else starts them on demand. Thread-safe.
 */
public final class ServerDirectory implements DriverPlugin {
  private static final long SECOND_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static volatile @Nullable ServerDirectory current;
  private static final Map<SparkContext, ServerDirectory> ON_DEMAND = new WeakHashMap<>();

  // executor ids are numbers, or "driver" in local mode: shorter first orders the numbers
  private final Map<String, Address> servers =
      new TreeMap<>(
          Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder()));

  // An entry can arrive after the loss of its executor.
  private final Set<String> lost = new HashSet<>();

  // Executors for which a task was submitted, wherever it then ran.
  private final Set<String> attempted = new HashSet<>();

  ServerDirectory() {}

  /** The directory of this driver's application, or null if it runs without the plugin. */
  public static @Nullable ServerDirectory current() {
    return current;
  }

  /** Returns the plugin's directory, or one whose servers {@link #startMissing} starts. */
  public static ServerDirectory of(SparkContext spark) {
    ServerDirectory plugin = current;
    synchronized (ON_DEMAND) {
      return plugin != null
          ? plugin
          : ON_DEMAND.computeIfAbsent(spark, key -> new ServerDirectory().listeningTo(spark));
    }
  }

  /**
   * Starts a server in each executor that has none; a Spark job. The task for a full executor waits
   * for {@code spark.locality.wait} and then runs elsewhere, so it is repeated only once that
   * executor has a free slot.
   */
  public void startMissing(SparkContext spark) {
    Set<String> skipped = new HashSet<>(TaskSlots.fullExecutors(spark));
    synchronized (this) {
      skipped.retainAll(attempted);
    }
    startMissing(spark, skipped);
  }

  private void startMissing(SparkContext spark, Set<String> skipped) {
    Map<String, String> missing = new TreeMap<>(TaskSlots.executors(spark));
    missing.keySet().removeAll(skipped);
    synchronized (this) {
      missing.keySet().removeAll(servers.keySet());
      attempted.addAll(missing.keySet());
    }
    if (this == current || missing.isEmpty()) {
      return;
    }
    JavaSparkContext context = JavaSparkContext.fromSparkContext(spark);
    List<String> locations = List.copyOf(missing.values());
    JavaRDD<String> entries =
        Placement.preferring(context.parallelize(locations, locations.size()), locations)
            .map(location -> ExecutorServer.startOnDemand());
    WatchedJob.run(context, "starting the parameter servers", entries::collect)
        .forEach(this::receive);
  }

  @Override
  public Map<String, String> init(SparkContext spark, PluginContext context) {
    current = listeningTo(spark);
    return Map.of();
  }

  private ServerDirectory listeningTo(SparkContext spark) {
    spark.addSparkListener(
        new SparkListener() {
          @Override
          public void onExecutorRemoved(SparkListenerExecutorRemoved removed) {
            synchronized (ServerDirectory.this) {
              servers.remove(removed.executorId());
              lost.add(removed.executorId());
            }
          }
        });
    return this;
  }

  @Override
  public void shutdown() {
    if (current == this) {
      current = null;
    }
  }

  /** What an executor sends: {@code id host:port}, since Spark does not find our classes there. */
  static String entry(String executorId, Address address) {
    return executorId + " " + address;
  }

  /** Takes an executor's {@link #entry}. */
  @Override
  public synchronized Object receive(Object entry) {
    String[] parts = String.valueOf(entry).split(" ");
    if (parts.length != 2) {
      throw new IllegalArgumentException("expected 'id host:port', got '" + entry + "'");
    }
    if (!lost.contains(parts[0])) {
      servers.put(parts[0], Address.parse(parts[1]));
    }
    notifyAll();
    return "registered";
  }

  /** The servers that are there now, in the order of executor ids. */
  public synchronized List<Address> servers() {
    return List.copyOf(servers.values());
  }

  /** Returns the servers of those of the given executors that have one. */
  public synchronized List<Address> serversOf(Set<String> executors) {
    return executors.stream().filter(servers::containsKey).map(servers::get).toList();
  }

  /**
   * The servers for a run, in the order of executor ids. Waits for as many as the run wants, but
   * not for more than Spark has executors now; executors that are still starting are waited for
   * only if the run cannot do without them.
   *
   * @param wanted servers that the run would use
   * @param required servers that the run needs
   * @throws IllegalStateException if there are fewer after {@code maxWait}
   */
  public List<Address> await(SparkContext spark, int wanted, int required, Duration maxWait)
      throws InterruptedException {
    if (this != current) {
      startMissing(spark);
      return await(
          () -> required,
          maxWait,
          () -> {
            request(spark, required);
            startMissing(spark, Set.of());
          });
    }
    // Counted again while it waits, because one may be lost. The driver is among them.
    IntSupplier executors = () -> Math.max(1, spark.statusTracker().getExecutorInfos().length - 1);
    return spark.isLocal()
        ? await(() -> 1, maxWait, () -> {})
        : await(
            () -> enough(executors.getAsInt(), wanted, required),
            maxWait,
            () -> request(spark, required));
  }

  /**
   * With dynamic allocation Spark starts executors only for jobs, unless it is asked; and it drops
   * what it was asked for when a job ends.
   */
  private static void request(SparkContext spark, int executors) {
    if (spark.executorAllocationManager().isEmpty()) {
      return;
    }
    ExecutorAllocationManager manager = spark.executorAllocationManager().get();
    int most = spark.getConf().getInt("spark.dynamicAllocation.maxExecutors", executors);
    synchronized (manager) {
      Object planned =
          manager
              .numExecutorsTargetPerResourceProfileId()
              .apply(ResourceProfile.DEFAULT_RESOURCE_PROFILE_ID());
      if ((int) planned < Math.min(executors, most)) {
        spark.requestTotalExecutors(Math.min(executors, most), 0, Map$.MODULE$.empty());
      }
    }
  }

  static int enough(int executors, int wanted, int required) {
    return Math.max(required, Math.min(wanted, executors));
  }

  /**
   * The servers that have registered, once there are {@code enough}.
   *
   * @param everySecond done while it waits
   * @throws IllegalStateException if there are fewer after {@code maxWait}
   */
  List<Address> await(IntSupplier enough, Duration maxWait, Runnable everySecond)
      throws InterruptedException {
    long deadline = System.nanoTime() + maxWait.toNanos();
    while (true) {
      long left = deadline - System.nanoTime();
      synchronized (this) {
        if (servers.size() >= enough.getAsInt()) {
          return servers();
        }
        if (left <= 0) {
          throw new IllegalStateException(
              "waited %d s for %d executors with a parameter server, only %d registered: %s"
                  .formatted(maxWait.toSeconds(), enough.getAsInt(), servers.size(), servers));
        }
      }
      everySecond.run(); // Can run a job, during which the listener needs the lock.
      synchronized (this) {
        if (servers.size() < enough.getAsInt()) {
          TimeUnit.NANOSECONDS.timedWait(this, Math.min(left, SECOND_NANOS));
        }
      }
    }
  }
}
