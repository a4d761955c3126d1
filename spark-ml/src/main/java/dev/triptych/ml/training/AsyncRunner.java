package dev.triptych.ml.training;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.consistency.DelayRule;
import dev.triptych.async.protocol.ValueFormat;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.AsyncTrainer;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.Durability;
import dev.triptych.async.train.ShardPlacement;
import dev.triptych.async.train.Transport;
import dev.triptych.async.worker.Traffic;
import dev.triptych.core.Setting;
import dev.triptych.core.plan.MemoryPlan;
import dev.triptych.core.plan.Method;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.plan.ServerPlan;
import dev.triptych.core.plan.Workload;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Costs;
import dev.triptych.ml.settings.Key;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.settings.Settings;
import dev.triptych.ml.training.ModeRunner.Backend;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.transport.Address;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Runs plans with a parameter server or shared memory. */
public final class AsyncRunner extends ModeRunner {
  private final boolean hasServers;

  AsyncRunner(Settings settings, Backend backend) {
    super(settings, backend);
    hasServers = settings.get(Keys.TRANSPORT) == Transport.SOCKET;
  }

  /** Returns the shards that the settings ask for, which may leave them to the plan. */
  public static ShardPlacement placement(Settings settings) {
    List<Address> servers = addresses(settings, Keys.SERVERS);
    Deployment deployment = settings.find(Keys.DEPLOYMENT);
    if (!settings.isSet(Keys.SHARDS) && servers.isEmpty() && deployment == null) {
      return ShardPlacement.planned();
    }
    return new ShardPlacement(
        Objects.requireNonNullElse(settings.find(Keys.SHARDS), Math.max(1, servers.size())),
        Objects.requireNonNullElse(
            deployment, servers.isEmpty() ? Deployment.DRIVER : Deployment.STANDALONE),
        servers,
        addresses(settings, Keys.SPARE_SERVERS));
  }

  /** Returns the standalone servers that a setting names. */
  public static List<Address> addresses(Settings settings, Key<String> key) {
    return settings.isSet(key)
        ? ShardPlacement.parseAddresses(key.toString(), settings.get(key))
        : List.of();
  }

  private Consistency consistency() {
    return switch (settings.get(Keys.CONSISTENCY)) {
      case BSP -> Consistency.bsp();
      case ASP -> Consistency.asp();
      case SSP -> {
        require(
            settings.isSet(Keys.STALENESS),
            "%s: %s ssp needs a bound of 0 or more",
            Setting.STALENESS,
            Setting.CONSISTENCY);
        yield Consistency.ssp(settings.get(Keys.STALENESS));
      }
    };
  }

  /** Returns true if shards on executors get a backup although the user did not ask for one. */
  private boolean mayAddBackups() {
    ShardPlacement placement = placement(settings);
    return !settings.isSet(Keys.SHARD_COPIES)
        && (placement.isPlanned() || placement.deployment() == Deployment.EXECUTORS);
  }

  @Override
  public void check(int numWorkers) {
    for (DelayRule rule : settings.all(Keys.DELAY_RULE)) {
      AsyncSettings.check(settings.optimizer(), rule);
      for (Transport transport : settings.all(Keys.TRANSPORT)) {
        transport.check(consistency(), rule, settings.optimizer().name());
      }
    }
  }

  @Override
  Method method() {
    String name = "async, " + settings.get(Keys.CONSISTENCY).optionName();
    if (!hasServers) {
      return new Method(Method.Family.SHARED_MEMORY, name + ", shared memory", false, 1);
    }
    Method.Family family =
        consistency().averagesClocks() ? Method.Family.BSP_SERVER : Method.Family.SERVER;
    return new Method(family, name, false, settings.get(Keys.PUSH_EVERY));
  }

  @Override
  String folder(String directory) {
    return directory;
  }

  @Override
  ModeRunner forReplicas(boolean handsOverArrays) {
    boolean needsNoWire =
        handsOverArrays && !settings.isSet(Keys.WIRE) && !settings.isSet(Keys.SERVERS);
    return needsNoWire ? this : of(settings.with(Keys.WIRE, ValueFormat.INT8), backend);
  }

  @Override
  Plan placed(Plan plan, Workload work, Resources resources, @Nullable Integer savedShards) {
    return hasServers && placement(settings).isPlanned()
        ? plan.with(ServerPlan.of(plan, work, resources, savedShards, mayAddBackups()))
        : plan;
  }

  @Override
  MemoryPlan memory(Plan plan, Resources resources) {
    ShardPlacement placement = hasServers ? placement(settings) : ShardPlacement.planned();
    if (plan.servers() != null || placement.deployment() == Deployment.STANDALONE) {
      return super.memory(plan, resources);
    }
    boolean areOnExecutors = placement.deployment() == Deployment.EXECUTORS;
    boolean hasBackups =
        areOnExecutors
            && resources.numExecutors() > 1
            && (settings.get(Keys.SHARD_COPIES) > 1 || mayAddBackups());
    ServerPlan given =
        ServerPlan.given(plan, areOnExecutors, placement.shards(), hasBackups, resources);
    return super.memory(plan.with(given), resources);
  }

  @Override
  TrainingRun train(Plan plan, TrainingData data, RunSettings run, ProgressListener progress) {
    // Where a comparison has both, the settings of the servers do not concern shared memory.
    Settings served =
        hasServers
            ? settings
            : settings.without(
                Keys.SHARDS, Keys.SERVERS, Keys.DEPLOYMENT, Keys.WIRE, Keys.KKT_FILTER);
    ServerPlan servers = plan.servers();
    AsyncSettings planned =
        new AsyncSettings(
            run,
            servers == null
                ? placement(served)
                : ShardPlacement.planned(
                    servers.numShards(),
                    plan.hasServersOnExecutors() ? Deployment.EXECUTORS : Deployment.DRIVER,
                    servers.minServers(),
                    servers.avoided()),
            consistency(),
            new Traffic(
                served.get(Keys.WIRE),
                served.get(Keys.KKT_FILTER),
                served.get(Keys.PUSH_EVERY),
                Objects.requireNonNull(plan.steps().sparseMessages()).value()),
            settings.get(Keys.DELAY_RULE),
            new Durability(
                settings.get(Keys.SHARD_COPIES),
                checkpoints(plan, data),
                resumeFrom(),
                servers == null ? mayAddBackups() : servers.hasBackups().value()),
            settings.get(Keys.TRANSPORT),
            backend.weights());
    Costs costs = backend.simulated();
    return (costs == null ? new AsyncTrainer() : AsyncTrainer.simulated(costs))
        .train(plan.tracedObjective(), data, planned, progress);
  }
}
