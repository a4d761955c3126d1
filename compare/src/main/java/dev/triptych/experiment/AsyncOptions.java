package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.experiment.Mode.ASYNC;
import static dev.triptych.experiment.Mode.GOSSIP;
import static dev.triptych.experiment.Scope.Role.FILES;
import static dev.triptych.experiment.Scope.Role.VARIANTS;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.consistency.DelayRules;
import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.Durability;
import dev.triptych.async.train.ShardPlacement;
import dev.triptych.async.train.Transport;
import dev.triptych.async.worker.Traffic;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.transport.Address;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options of the asynchronous mode. */
public final class AsyncOptions extends OptionGroup {
  private static final Pattern EPOCHS = Pattern.compile("(\\d+(?:\\.\\d+)?) ?epochs?");

  @Scope(modes = ASYNC, param = "numServers")
  @Option(
      names = "--shards",
      paramLabel = "S",
      description =
          "Number of parameter server shards. More shards balance better when servers join"
              + " or leave (default: as planned; 1 with --deployment, or one per server in --servers).")
  @Nullable Integer shards;

  @Scope(modes = ASYNC, commandLineOnly = true)
  @Option(
      names = "--servers",
      paramLabel = "HOST:PORT,...",
      description = "Addresses of standalone servers, started with the server command.")
  public @Nullable String servers;

  @Scope(modes = ASYNC)
  @Option(
      names = "--spare-servers",
      paramLabel = "HOST:PORT,...",
      description =
          "Standalone servers that may start later; they receive shards and backups when"
              + " they join.")
  @Nullable String spareServers;

  @Scope(modes = ASYNC, param = "deployment")
  @Option(
      names = "--deployment",
      paramLabel = "WHERE",
      description =
          "Where parameter servers run: driver, executors or standalone (default: standalone with --servers, driver with --shards, otherwise as planned).")
  public @Nullable Deployment deployment;

  @Scope(modes = ASYNC, param = "consistency")
  @Option(
      names = "--consistency",
      paramLabel = "NAME",
      defaultValue = "asp",
      description =
          "Consistency model: bsp, ssp (with --staleness) or asp (default: ${DEFAULT-VALUE}).")
  Consistency.Kind consistency = Consistency.Kind.ASP;

  @Scope(modes = ASYNC, param = "staleness")
  @Option(
      names = "--staleness",
      paramLabel = "S",
      description = "Maximum number of steps by which a worker may lead the slowest under ssp.")
  @Nullable Integer staleness;

  @Scope(modes = ASYNC, commandLineOnly = true)
  @Option(
      names = "--delay-rule",
      paramLabel = "RULE",
      defaultValue = "none",
      description =
          "Staleness-aware update rule: none, inverse, mishchenko, koloskova[:L],"
              + " ringmaster:R, dc-asgd[:LAMBDA] or drop:BOUND (default: ${DEFAULT-VALUE}).")
  DelayRule delayRule = DelayRules.none();

  @Scope(
      modes = {ASYNC, GOSSIP},
      algorithm = Scope.ROUNDS,
      commandLineOnly = true)
  @Option(
      names = "--wire",
      paramLabel = "FORMAT",
      defaultValue = "float64",
      description =
          "Precision of transmitted values, with error feedback: float64, float32 or int8"
              + " (async only) (default: float32 with int8 pushes for replicas, ${DEFAULT-VALUE} for workers).")
  public ValueFormat wire = ValueFormat.FLOAT64;

  @Scope(modes = ASYNC, commandLineOnly = true)
  @Option(
      names = "--kkt-filter",
      description = "Withhold small gradients of weights that FTRL's L1 threshold keeps at zero.")
  boolean kktFilter;

  @Scope(modes = ASYNC, commandLineOnly = true)
  @Option(
      names = "--push-every",
      paramLabel = "H",
      description =
          "Mini-batch gradients to average per push, all computed at the same weights"
              + " (default: ${DEFAULT-VALUE}).")
  int pushEvery = 1;

  @Scope(
      modes = {ASYNC, GOSSIP},
      param = "pinRows")
  @Option(
      names = "--pin-rows",
      fallbackValue = "true",
      description =
          "Keep rows with their workers in async mode and ad-psgd, instead of letting fast workers take over those of stragglers.")
  boolean pinRows;

  @Scope(modes = ASYNC, commandLineOnly = true)
  @Option(
      names = "--replicas",
      paramLabel = "R",
      description =
          "Copies of each shard, on different servers: 1, or 2 to survive the loss of a server"
              + " (default: 2 with servers in several executors, otherwise 1).")
  @Nullable Integer replicas;

  @Scope(role = FILES)
  @Option(
      names = "--checkpoint-dir",
      paramLabel = "DIR",
      description =
          "Checkpoint directory on any Hadoop file system. Sync uses the subdirectory sync,"
              + " gossip gossip-ALGORITHM. The latest two checkpoints are kept.")
  public @Nullable String checkpointDir;

  @Scope(role = FILES)
  @Option(
      names = "--checkpoint-every",
      paramLabel = "D",
      description =
          "Checkpoint interval, such as 30s or 2epochs; requires --checkpoint-dir (default:"
              + " 60s).")
  @Nullable String checkpointEvery;

  @Scope(role = FILES)
  @Option(
      names = "--resume",
      paramLabel = "DIR",
      description =
          "Resume from the latest checkpoint in this directory. Data and settings must match. If"
              + " it is also --checkpoint-dir, it may be empty.")
  public @Nullable String resume;

  @Scope(role = VARIANTS, modes = ASYNC)
  @Option(
      names = "--transport",
      split = ",",
      paramLabel = "HOW",
      defaultValue = "socket",
      description =
          "Gradient transport: socket, memory (lock-free shared memory, Hogwild) or locked;"
              + " compare accepts several (default: ${DEFAULT-VALUE}).")
  public List<Transport> transports = List.of(Transport.SOCKET);

  /** What checkpoints record of the objective. */
  public Map<String, String> planLines = Map.of(Checkpoints.FITTED_DEFAULTS, "true");

  /**
   * Refuses what cannot work.
   *
   * @param used whether there is an asynchronous run
   */
  public void check(RunOptions run, boolean used) {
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
        overSockets || (replicas == 1 && checkpointDir == null && resume == null),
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
        run.seeds == null || run.seeds == 1 || (checkpointDir == null && resume == null),
        "--seeds: cannot be combined with --checkpoint-dir or --resume, which apply to a"
            + " single run");
    ShardPlacement unused = placement();
    Consistency asked = consistency();
    if (used) {
      Optimizer optimizer = run.stochasticOptimizer();
      AsyncSettings.check(optimizer, delayRule);
      transports.forEach(transport -> transport.check(asked, delayRule, optimizer.name()));
    }
  }

  /** Of the stand-alone servers. */
  List<Address> addresses() {
    return servers == null ? List.of() : ShardPlacement.parseAddresses("--servers", servers);
  }

  /** Stand-alone servers that may come later. */
  private List<Address> spares() {
    require(spareServers == null || servers != null, "--spare-servers: needs --servers");
    return spareServers == null
        ? List.of()
        : ShardPlacement.parseAddresses("--spare-servers", spareServers);
  }

  private boolean isPlanned() {
    return shards == null && servers == null && deployment == null;
  }

  public boolean onExecutors() {
    return deployment == Deployment.EXECUTORS;
  }

  ShardPlacement placement() {
    Deployment usual = servers != null ? Deployment.STANDALONE : Deployment.DRIVER;
    return isPlanned()
        ? ShardPlacement.planned()
        : new ShardPlacement(
            shards != null ? shards : Math.max(1, addresses().size()),
            deployment == null ? usual : deployment,
            addresses(),
            spares());
  }

  AsyncSettings settings(RunSettings run, Transport transport) {
    return transport == Transport.SOCKET
        ? AsyncSettings.of(run, placement(), consistency())
            .withDelayRule(delayRule)
            .withTraffic(traffic())
        : AsyncSettings.of(run, 1, Deployment.DRIVER, consistency())
            .withDelayRule(delayRule)
            .withTransport(transport);
  }

  /** How gradients and weights travel between workers and servers. */
  public Traffic traffic() {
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
  public Durability durability() {
    int required = replicas == null ? 1 : replicas;
    require(required == 1 || required == 2, "--replicas: expected 1 or 2, got %d", required);
    require(
        checkpointDir != null || checkpointEvery == null,
        "--checkpoint-every: needs --checkpoint-dir");
    return new Durability(
        required,
        checkpointDir == null ? null : checkpoints(checkpointDir).withPlan(planLines),
        resume,
        replicas == null && (onExecutors() || isPlanned()));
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
