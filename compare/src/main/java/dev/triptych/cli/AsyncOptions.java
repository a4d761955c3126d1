package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.consistency.DelayRules;
import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.Durability;
import dev.triptych.async.train.ShardPlacement;
import dev.triptych.async.train.StandaloneServers;
import dev.triptych.async.train.Transport;
import dev.triptych.async.worker.Traffic;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.transport.Address;
import java.time.Duration;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options of the asynchronous mode. */
final class AsyncOptions {
  private static final Pattern EPOCHS = Pattern.compile("(\\d+(?:\\.\\d+)?) ?epochs?");

  @Option(
      names = "--shards",
      paramLabel = "S",
      description =
          "Shards of the parameter server (default: 1, or one on each of --servers; more of them"
              + " spread more evenly when servers join and leave).")
  @Nullable Integer shards;

  @Option(
      names = "--servers",
      paramLabel = "HOST:PORT,...",
      description = "Stand-alone servers to use, as the command server starts them.")
  @Nullable String servers;

  @Option(
      names = "--spare-servers",
      paramLabel = "HOST:PORT,...",
      description =
          "Stand-alone servers that need not run yet: they get shards and backups when they come.")
  @Nullable String spareServers;

  @Option(
      names = "--deployment",
      paramLabel = "WHERE",
      description =
          "Where servers live: driver, executors as a Spark plugin, or standalone as processes of"
              + " their own (default: standalone with --servers, else driver).")
  @Nullable Deployment deployment;

  @Option(
      names = "--consistency",
      paramLabel = "NAME",
      defaultValue = "asp",
      description = "bsp, ssp (with --staleness) or asp (default: ${DEFAULT-VALUE}).")
  Consistency.Kind consistency = Consistency.Kind.ASP;

  @Option(
      names = "--staleness",
      paramLabel = "S",
      description = "How many clocks a worker may be ahead of the slowest under ssp.")
  @Nullable Integer staleness;

  @Option(
      names = "--delay-rule",
      paramLabel = "RULE",
      defaultValue = "none",
      description =
          "What becomes of gradients computed from old weights: none, inverse, mishchenko,"
              + " koloskova[:L], ringmaster:R, dc-asgd[:LAMBDA] or drop:BOUND (default:"
              + " ${DEFAULT-VALUE}).")
  DelayRule delayRule = DelayRules.none();

  @Option(
      names = "--wire",
      paramLabel = "FORMAT",
      defaultValue = "float64",
      description =
          "Numbers between workers, and between them and servers: float64, float32 or int8 (async"
              + " only); what rounding loses is added to the next message (default:"
              + " ${DEFAULT-VALUE}).")
  ValueFormat wire = ValueFormat.FLOAT64;

  @Option(
      names = "--kkt-filter",
      description = "Keep back small gradients of weights that FTRL's L1 threshold keeps at zero.")
  boolean kktFilter;

  @Option(
      names = "--push-every",
      paramLabel = "H",
      description =
          "Mini-batches behind each push: their gradients, all at the weights of one pull, are"
              + " averaged and sent once (default: ${DEFAULT-VALUE}).")
  int pushEvery = 1;

  @Option(
      names = "--replicas",
      paramLabel = "R",
      description =
          "Replicas of each shard, on different servers: 1, or 2 to survive the loss of a server"
              + " (default: ${DEFAULT-VALUE}).")
  int replicas = 1;

  @Option(
      names = "--checkpoint-dir",
      paramLabel = "DIR",
      description =
          "Save the run there, on any file system that Hadoop knows (async; gossip in a folder of"
              + " its own, gossip-ALGORITHM); the newest two are kept.")
  @Nullable String checkpointDir;

  @Option(
      names = "--checkpoint-every",
      paramLabel = "D",
      description =
          "How often: a time such as 30s, or 2epochs (default: 60s); needs --checkpoint-dir.")
  @Nullable String checkpointEvery;

  @Option(
      names = "--resume",
      paramLabel = "DIR",
      description =
          "Go on with the newest checkpoint there, on the same data and with the same settings.")
  @Nullable String resume;

  @Option(
      names = "--transport",
      split = ",",
      paramLabel = "HOW",
      defaultValue = "socket",
      description =
          "How gradients reach the weights: socket, memory (Hogwild: one array without locks, racy"
              + " by design) or locked; compare takes several (default: ${DEFAULT-VALUE}).")
  List<Transport> transports = List.of(Transport.SOCKET);

  /** Set by {@link DeprecatedOptions}. */
  @Nullable Duration progressInterval;

  private final RunOptions run;

  AsyncOptions(RunOptions run) {
    this.run = run;
  }

  /**
   * Refuses what cannot work.
   *
   * @param used whether there is an asynchronous run
   */
  void check(boolean used) {
    boolean overSockets = transports.equals(List.of(Transport.SOCKET));
    int replicas = durability().replicas();
    OptionValues.requireDistinct("--transport", transports);
    require(
        shards == null || shards >= 1, "--shards: expected a number of at least 1, got %d", shards);
    require(
        servers != null || deployment != Deployment.STANDALONE,
        "--deployment standalone: needs --servers with their addresses");
    require(
        servers == null || deployment == null || deployment == Deployment.STANDALONE,
        "--servers: needs --deployment standalone, got %s",
        deployment == null ? "" : deployment.optionName());
    for (Address spare : spares()) {
      require(
          !addresses().contains(spare), "--spare-servers: %s is one of --servers already", spare);
    }
    require(
        overSockets || durability().equals(Durability.none()),
        "--replicas, --checkpoint-dir and --resume need --transport socket");
    require(
        traffic().pushEvery() == 1 || overSockets,
        "--push-every: nothing is pushed in shared memory; expected --transport socket");
    require(
        replicas == 1 || servers != null || onExecutors(),
        "--replicas 2: needs two server processes, --deployment driver has one");
    require(
        replicas == 1 || servers == null || addresses().size() > 1,
        "--replicas 2: needs two servers, --servers names one");
    require(
        run.seeds == 1 || (checkpointDir == null && resume == null),
        "--seeds: not together with --checkpoint-dir or --resume, which are of one run");
    Consistency asked = consistency();
    if (used) {
      Optimizer optimizer = run.stochasticOptimizer();
      AsyncSettings.check(optimizer, delayRule);
      transports.forEach(transport -> transport.check(asked, delayRule, optimizer.name()));
    }
  }

  /** S, the number of shards. */
  int numServers() {
    return shards != null ? shards : Math.max(1, addresses().size());
  }

  /** Of the stand-alone servers. */
  List<Address> addresses() {
    return servers == null ? List.of() : StandaloneServers.parse("--servers", servers);
  }

  /** Stand-alone servers that may come later. */
  private List<Address> spares() {
    require(spareServers == null || servers != null, "--spare-servers: needs --servers");
    return spareServers == null
        ? List.of()
        : StandaloneServers.parse("--spare-servers", spareServers);
  }

  boolean onExecutors() {
    return deployment == Deployment.EXECUTORS;
  }

  AsyncSettings settings(RunSettings settings, Transport transport) {
    AsyncSettings all = forTransport(settings, transport);
    return progressInterval == null ? all : all.withProgressInterval(progressInterval);
  }

  private AsyncSettings forTransport(RunSettings settings, Transport transport) {
    if (transport != Transport.SOCKET) {
      return AsyncSettings.of(settings, 1, Deployment.DRIVER, consistency())
          .withDelayRule(delayRule)
          .withTransport(transport);
    }
    Deployment usual = servers != null ? Deployment.STANDALONE : Deployment.DRIVER;
    ShardPlacement placement =
        new ShardPlacement(
            numServers(), deployment == null ? usual : deployment, addresses(), spares());
    return AsyncSettings.of(settings, placement, consistency())
        .withDelayRule(delayRule)
        .withTraffic(traffic());
  }

  /** How gradients and weights travel between workers and servers. */
  Traffic traffic() {
    require(pushEvery >= 1, "--push-every: expected a number of at least 1, got %d", pushEvery);
    return new Traffic(wire, kktFilter, pushEvery);
  }

  Consistency consistency() {
    if (consistency != Consistency.Kind.SSP) {
      require(staleness == null, "--staleness: only --consistency ssp has a bound");
      return consistency == Consistency.Kind.BSP ? Consistency.bsp() : Consistency.asp();
    }
    int bound = staleness == null ? -1 : staleness;
    require(bound >= 0, "--staleness: --consistency ssp needs a bound of 0 or more");
    return Consistency.ssp(bound);
  }

  /**
   * What an asynchronous or a gossip run survives.
   *
   * @throws InvalidInputException if they do not go together
   */
  Durability durability() {
    require(replicas == 1 || replicas == 2, "--replicas: expected 1 or 2, got %d", replicas);
    require(
        checkpointDir != null || checkpointEvery == null,
        "--checkpoint-every: needs --checkpoint-dir");
    return new Durability(
        replicas, checkpointDir == null ? null : checkpoints(checkpointDir), resume);
  }

  private Checkpoints checkpoints(String directory) {
    String every = checkpointEvery == null ? "60s" : checkpointEvery;
    Matcher epochs = EPOCHS.matcher(every);
    try {
      return epochs.matches()
          ? new Checkpoints(directory, null, Double.parseDouble(epochs.group(1)))
          : new Checkpoints(directory, OptionValues.duration(every), 0);
    } catch (IllegalArgumentException e) {
      throw new InvalidInputException(
          "--checkpoint-every: expected a positive time or number of epochs, got \"" + every + "\"",
          e);
    }
  }
}
