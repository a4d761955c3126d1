package dev.triptych.async.train;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.client.DriverClient;
import dev.triptych.async.client.ParameterServerException;
import dev.triptych.async.client.RunLocation;
import dev.triptych.async.client.Shards;
import dev.triptych.async.plugin.ServerDirectory;
import dev.triptych.async.protocol.Answer;
import dev.triptych.async.protocol.Answer.Reason;
import dev.triptych.async.protocol.Answer.Rejected;
import dev.triptych.async.protocol.Message;
import dev.triptych.async.protocol.Message.ShardId;
import dev.triptych.async.protocol.Message.ShardRequest;
import dev.triptych.async.protocol.Request;
import dev.triptych.async.server.ParameterServer;
import dev.triptych.async.shard.Coordinator.Timeouts;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.model.Interleaving;
import dev.triptych.spark.rdd.Decommissioning;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RequestHandler.Reply;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The servers of one run as its driver sees them: found, asked, moved about while the run goes on,
 * and closed.
 */
public final class RunServers implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(RunServers.class);

  private static final Duration MAX_REACH = Duration.ofSeconds(10);
  private static final Duration MAX_CLOSE = Duration.ofSeconds(3);

  private final SparkContext spark;
  private final ShardPlacement placement;
  private final Durability durability;
  private final Duration maxWait;
  // Null unless the servers are in executors.
  private final @Nullable ServerDirectory directory;
  // Of each shard, as far as there are servers.
  private final int replicas;
  // All that there were at the beginning; more than one for each shard where there are many.
  private final List<Address> servers;
  private final @Nullable ParameterServer ownServer;
  private final Endpoint endpoint;
  private final RunLocation location;
  private final DriverClient client;
  // Null before the shards are open, and where they never move, as in this process.
  private volatile @Nullable RunCoordinator coordinator;
  private boolean isTraining;

  /**
   * Finds the servers, or starts one here; no shard is opened yet.
   *
   * @param numParameters d
   * @param order of the weights on the shards; null if position j holds parameter j
   */
  public RunServers(
      SparkContext spark, AsyncSettings settings, int numParameters, @Nullable Interleaving order)
      throws InterruptedException {
    this.spark = spark;
    placement = settings.placement();
    durability = settings.durability();
    maxWait = settings.run().maxWait();
    directory =
        placement.deployment() == Deployment.EXECUTORS
                && (!spark.isLocal() || ServerDirectory.current() != null)
            ? ServerDirectory.of(spark)
            : null;
    boolean here = directory == null && placement.deployment() != Deployment.STANDALONE;
    List<Address> others = here ? List.of() : others(spark);
    int numServers = here ? 1 : others.size();
    require(
        numServers >= durability.replicas(),
        "%s %d: needs as many parameter server processes, %s %s has %d here",
        Setting.SHARD_COPIES,
        durability.replicas(),
        Setting.DEPLOYMENT,
        placement.deployment().optionName(),
        numServers);
    boolean backsUp =
        wantsBackups(spark)
            && (placement.isPlanned()
                || backupsFit(settings, numParameters, numServers, spark.executorMemory()));
    if (wantsBackups(spark) && !backsUp) {
      LOG.warn(
          "the shards have no backups, which might not fit in the executors' memory, so losing an"
              + " executor can end the run; raise spark.executor.memory or request replicas");
    }
    replicas = backsUp ? 2 : durability.replicas();
    ownServer = here ? ParameterServer.startInSpark() : null;
    servers = ownServer == null ? others : List.of(ownServer.address());
    String role = "driver of an asynchronous run";
    // Shards in this process never move, so nobody asks where they are and no port is needed.
    endpoint = here ? Endpoint.open(role) : Endpoint.open(role, 1, this::locate);
    location =
        new RunLocation(
            new SplittableRandom().nextLong(),
            numParameters,
            IntStream.range(0, placement.shards())
                .mapToObj(shard -> servers.get(shard % servers.size()))
                .toList(),
            here ? null : endpoint.address(),
            order);
    client =
        new DriverClient(
            Shards.nearest(endpoint, location, maxWait), location.partition(), location.order());
  }

  /**
   * Dynamic allocation may remove an executor before the backup of its shards is ready, which only
   * a planned run survives.
   */
  private boolean wantsBackups(SparkContext spark) {
    return durability.automaticBackups()
        && directory != null
        && (placement.isPlanned()
            || !spark.conf().getBoolean("spark.dynamicAllocation.enabled", false));
  }

  /**
   * Returns false if backups could take a server beyond its memory limit, which would fail a run
   * that works without them. Assumes the largest optimizer state and no untouched pages.
   */
  static boolean backupsFit(
      AsyncSettings settings, int numParameters, int numServers, long heapMebibytes) {
    int shards = settings.placement().shards();
    double shardBytes =
        8.0 * numParameters / shards * (3 + settings.run().maxSnapshots(numParameters));
    double primaries = Math.ceil((double) shards / numServers);
    double withBackups = Math.min(shards, Math.ceil(2.0 * shards / numServers));
    return withBackups == primaries || withBackups * shardBytes <= (heapMebibytes << 20) / 2.0;
  }

  /** The servers outside this process, once as many have come as the run needs. */
  private List<Address> others(SparkContext spark) throws InterruptedException {
    if (directory == null) {
      reach(placement.addresses());
      return placement.addresses();
    }
    int wanted = Math.max(placement.shards(), wantsBackups(spark) ? 2 : 1);
    int required = Math.max(durability.replicas(), placement.minServers());
    return withoutAvoided(directory, directory.await(spark, wanted, required, maxWait));
  }

  private List<Address> withoutAvoided(ServerDirectory known, List<Address> all) {
    List<Address> others = ListUtils.removeAll(all, known.serversOf(placement.avoided()));
    return others.size() >= Math.max(durability.replicas(), placement.minServers()) ? others : all;
  }

  /**
   * Makes sure that a parameter server answers at each address; from a running Spark driver.
   *
   * @throws InvalidInputException naming those that do not
   */
  public static void reach(List<Address> servers) throws InterruptedException {
    List<String> failures = new ArrayList<>();
    try (Endpoint endpoint = Endpoint.open("driver")) {
      ShardRequest question = new Request.Status().to(new ShardId(0, 0));
      List<CompletableFuture<Answer>> answers =
          servers.stream()
              .map(server -> ParameterServer.askOnce(endpoint, server, question, MAX_REACH))
              .toList();
      for (int k = 0; k < servers.size(); k++) {
        try {
          Answer unused = answers.get(k).get();
        } catch (ExecutionException e) {
          Throwable cause = e.getCause() == null ? e : e.getCause();
          failures.add(servers.get(k) + " (" + InvalidInputException.firstLine(cause) + ")");
        }
      }
    }
    require(
        failures.isEmpty(),
        "%s: no parameter server answers at %s",
        Setting.SERVERS,
        String.join(", ", failures));
  }

  /** Tells a worker where the shards are. */
  private void locate(ByteBuffer bytes, Reply reply) {
    ShardRequest asked = ShardRequest.decode(bytes);
    RunCoordinator started = coordinator;
    if (!(asked.request() instanceof Request.Locate) || asked.to().run() != location.run()) {
      reply.failure("the driver only serves shard location requests");
    } else if (started != null) {
      reply.success(Message.encode(started.located()));
    } else if (hasLostExecutor()) {
      String why = "an executor with a shard was lost while the run was being opened";
      reply.success(Message.encode(new Rejected(Reason.UNKNOWN_RUN, why)));
    } else {
      reply.failure("the shards are where they were opened");
    }
  }

  private boolean hasLostExecutor() {
    return directory != null
        && (coordinator == null
            ? !directory.servers().containsAll(location.servers())
            : failure() != null);
  }

  /** Returns true if an executor was lost with a shard, and the run should be opened anew. */
  boolean mayReopen() {
    return (!isTraining || placement.isPlanned()) && hasLostExecutor();
  }

  /** Starts servers in new executors, which then get shards and backups; can be a Spark job. */
  void recruit() {
    if (directory != null) {
      directory.startMissing(spark);
    }
  }

  /** The servers that a run may use now; executors come and go. */
  private List<Address> present() {
    return directory != null
        ? withoutAvoided(directory, directory.servers())
        : Stream.concat(placement.addresses().stream(), placement.spares().stream()).toList();
  }

  private List<Address> decommissioning() {
    return directory != null ? directory.serversOf(Decommissioning.executors(spark)) : List.of();
  }

  /** Where the shards were opened; for the workers. */
  public RunLocation location() {
    return location;
  }

  /** To the shards, wherever they are now. */
  public DriverClient client() {
    return client;
  }

  /** The shards are open: from here on they may move, and lost ones are replaced. */
  public void start() throws InterruptedException {
    if (ownServer != null) {
      return;
    }
    RunCoordinator started =
        new RunCoordinator(
            endpoint,
            location,
            replicas,
            servers,
            this::present,
            this::decommissioning,
            Timeouts.of(replicas, maxWait));
    coordinator = started;
    started.awaitSettled(maxWait, durability.replicas() > 1);
    isTraining = true;
  }

  /** One line that says which server was lost for good, or null. */
  @Nullable String failure() {
    RunCoordinator started = coordinator;
    return started == null ? null : started.failure();
  }

  /** Returns where a shard has been all the time, or null if shards have moved. */
  @Nullable String serverOf(int shard) {
    RunCoordinator started = coordinator;
    return started != null && started.haveMoved() ? null : location.servers().get(shard).toString();
  }

  /** Adds the servers, and what has become of them, to the settings of a finished run. */
  void describe(Map<String, String> words) {
    words.put("deployment", placement.deployment().optionName());
    if (durability.replicas() > 1) {
      words.put("replicas", String.valueOf(durability.replicas()));
    }
    RunCoordinator started = coordinator;
    if (started != null) {
      started.describe(words);
    }
  }

  @Override
  public void close() {
    try {
      RunCoordinator started = coordinator;
      if (started == null) {
        new DriverClient(endpoint, location, MAX_CLOSE).close();
      } else {
        started.close(MAX_CLOSE);
      }
    } catch (ParameterServerException e) {
      LOG.warn("the run could not be closed: {}", e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      endpoint.close();
      if (ownServer != null) {
        ownServer.close();
      }
    }
  }
}
