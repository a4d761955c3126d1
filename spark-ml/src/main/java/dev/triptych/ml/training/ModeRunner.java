package dev.triptych.ml.training;

import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.Durability;
import dev.triptych.async.train.ShardPlacement;
import dev.triptych.core.OptionName;
import dev.triptych.core.Setting;
import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.MemoryPlan;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.plan.ServerPlan;
import dev.triptych.core.plan.Workload;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.checkpoint.RunDirectory;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.files.UrlPasswords;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.SyncSettings;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes the decisions of a plan to the trainer of its mode.
 *
 * @param checkpoints where the run is saved, or null
 * @param resumeFrom the checkpoint directory that the user named, or null
 * @param resumeFolder the mode's own folder in it
 */
record ModeRunner(
    TrainingMethod method,
    @Nullable Checkpoints checkpoints,
    @Nullable String resumeFrom,
    @Nullable String resumeFolder) {

  private static final Logger LOG = LoggerFactory.getLogger(ModeRunner.class);

  /** Returns settings from which a mode's own can be built before the steps are planned. */
  static RunSettings withPlaceholderSteps(RunSettings run, Request.StepSettings steps) {
    return run.with(
        new Steps(
            1, StepSize.constant(1), Objects.requireNonNullElse(steps.optimizer(), new AdaGrad())));
  }

  static ModeRunner of(TrainingMethod method, RunSettings run, Request.StepSettings steps) {
    RunSettings probe = withPlaceholderSteps(run, steps);
    if (method instanceof TrainingMethod.Sync sync) {
      SyncSettings settings = sync.settings().apply(probe);
      String from = settings.resumeFrom();
      return new ModeRunner(
          method,
          settings.checkpoints(),
          from,
          from == null ? null : SyncSettings.checkpointFolder(from));
    } else if (method instanceof TrainingMethod.Async async) {
      AsyncSettings settings = async.settings().apply(probe);
      String from = settings.durability().resumeFrom();
      return new ModeRunner(method, settings.durability().checkpoints(), from, from);
    }
    GossipSettings settings = ((TrainingMethod.Gossip) method).settings().apply(probe);
    String from = settings.resumeFrom();
    return new ModeRunner(
        method,
        settings.checkpoints(),
        from,
        from == null ? null : GossipSettings.checkpointFolder(from, settings.algorithm()));
  }

  /**
   * Starts anew if the run resumes from its own checkpoint directory and that is still empty, so
   * that the same settings serve a first attempt and a restart.
   */
  ModeRunner resumingIfSaved(Configuration conf) {
    if (checkpoints == null
        || resumeFolder == null
        || !RunDirectory.isSame(checkpoints.directory(), resumeFrom, conf)) {
      return this;
    }
    String refinement =
        SyncSettings.checkpointFolder(Checkpoints.refinementDirectory(checkpoints.directory()));
    if (!Stream.of(resumeFolder, refinement)
        .allMatch(folder -> CheckpointDirectory.at(Setting.RESUME, folder, "", conf).isEmpty())) {
      return this;
    }
    LOG.warn(
        "no checkpoint in {} yet; starting from the beginning", UrlPasswords.hidden(resumeFolder));
    return withoutResuming();
  }

  /** Returns the runner whose manifests have these further lines. */
  ModeRunner saving(Map<String, String> lines) {
    return checkpoints == null
        ? this
        : new ModeRunner(method, checkpoints.withPlan(lines), resumeFrom, resumeFolder);
  }

  /** Returns the runner whose trainer begins with the weights of its objective. */
  ModeRunner withoutResuming() {
    return new ModeRunner(method, checkpoints, null, null);
  }

  /** Returns the runner with the directory that {@link RunDirectory#claim} grants a fit. */
  ModeRunner claimingDirectory(SparkContext spark) {
    return checkpoints == null
        ? this
        : new ModeRunner(
            method, RunDirectory.claim(checkpoints, resumeFrom, spark), resumeFrom, resumeFolder);
  }

  /** Adds the parameter servers to a plan, unless the user has placed them. */
  Plan placed(
      Plan plan,
      Workload work,
      Resources resources,
      RunSettings run,
      @Nullable Integer savedShards) {
    if (!(method instanceof TrainingMethod.Async async)) {
      return plan;
    }
    AsyncSettings settings =
        async.settings().apply(withPlaceholderSteps(run, plan.request().steps()));
    return settings.placement().isPlanned()
        ? plan.with(
            ServerPlan.of(
                plan, work, resources, savedShards, settings.durability().automaticBackups()))
        : plan;
  }

  /** Estimates the memory of a {@linkplain #placed placed} plan. */
  MemoryPlan memory(Plan plan, Resources resources, RunSettings run) {
    if (plan.servers() != null || !(method instanceof TrainingMethod.Async async)) {
      return MemoryPlan.of(plan, resources);
    }
    AsyncSettings settings =
        async.settings().apply(withPlaceholderSteps(run, plan.request().steps()));
    ShardPlacement placement = settings.placement();
    if (placement.deployment() == Deployment.STANDALONE) {
      return MemoryPlan.of(plan, resources);
    }
    boolean areOnExecutors = placement.deployment() == Deployment.EXECUTORS;
    boolean hasBackups =
        areOnExecutors
            && resources.numExecutors() > 1
            && (settings.durability().replicas() > 1 || settings.durability().automaticBackups());
    return MemoryPlan.of(
        plan.with(
            ServerPlan.given(plan, areOnExecutors, placement.shards(), hasBackups, resources)),
        resources);
  }

  /** Runs the warm start, if any, and the main run. */
  TrainingRun train(Plan plan, TrainingData data, RunSettings run, ProgressListener progress) {
    Objective objective = plan.tracedObjective();
    Checkpoints saving =
        checkpoints == null ? null : checkpoints.withPlan(SavedPlan.words(plan, data));
    if (method instanceof TrainingMethod.Sync sync) {
      SyncSettings settings =
          sync.settings()
              .apply(run)
              .with(
                  OptionName.parse(
                      Aggregation.class, Objects.requireNonNull(plan.aggregation()).value()))
              .withDurability(saving, resumeFrom);
      boolean replacesLbfgs =
          settings.algorithm() == SyncSettings.Algorithm.LBFGS
              && !plan.request().method().isLbfgs();
      settings =
          settings.withPlan(
              replacesLbfgs ? SyncSettings.Algorithm.SGD : settings.algorithm(),
              plan.request().maxLocalPasses(),
              plan.main().lbfgs(),
              plan.lbfgs());
      return sync.trainer().train(objective, data, settings, progress);
    } else if (method instanceof TrainingMethod.Async async) {
      AsyncSettings settings = async.settings().apply(run);
      Durability given = settings.durability();
      ServerPlan servers = plan.servers();
      if (servers != null) {
        settings =
            settings.withPlacement(
                ShardPlacement.planned(
                        servers.numShards(),
                        plan.hasServersOnExecutors() ? Deployment.EXECUTORS : Deployment.DRIVER)
                    .withMinServers(servers.minServers()));
      }
      settings =
          settings
              .withTraffic(
                  settings
                      .traffic()
                      .withSparseMessages(
                          Objects.requireNonNull(plan.steps().sparseMessages()).value()))
              .withDurability(
                  new Durability(
                      given.replicas(),
                      saving,
                      resumeFrom,
                      servers == null ? given.automaticBackups() : servers.hasBackups().value()));
      return async.trainer().train(objective, data, settings, progress);
    }
    TrainingMethod.Gossip gossip = (TrainingMethod.Gossip) method;
    GossipSettings settings = gossip.settings().apply(run);
    return gossip
        .trainer()
        .train(objective, data, settings.withDurability(saving, resumeFrom), progress);
  }
}
