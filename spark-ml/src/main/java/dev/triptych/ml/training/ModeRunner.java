package dev.triptych.ml.training;

import dev.triptych.async.train.AsyncSettings.WeightsSink;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.MemoryPlan;
import dev.triptych.core.plan.Method;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.ReplicaPlan;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.core.plan.Workload;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.virtual.Costs;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.settings.Settings;
import dev.triptych.ml.stored.SavedPlan;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.Trainer;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.checkpoint.RunDirectory;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.files.UrlPasswords;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncSettings.Aggregation;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stands between the settings, the planner and the trainer of one mode. It describes the settings
 * to the planner, and builds the trainer's own from the finished plan. Immutable.
 */
public abstract sealed class ModeRunner permits SyncRunner, AsyncRunner, GossipRunner {
  private static final Logger LOG = LoggerFactory.getLogger(ModeRunner.class);

  /**
   * What replaces the usual trainers and their results.
   *
   * @param simulated the costs of a simulated cluster, or null for the real one
   * @param sync a synchronous trainer of a model's slices, or null
   * @param weights takes the final weights from the servers, and keeps synchronous ones in their
   *     tasks; null if the driver collects them
   */
  public record Backend(
      @Nullable Costs simulated,
      @Nullable Trainer<SyncSettings> sync,
      @Nullable WeightsSink weights) {
    public static final Backend USUAL = new Backend(null, null, null);
  }

  final Settings settings;
  final Backend backend;

  ModeRunner(Settings settings, Backend backend) {
    this.settings = settings;
    this.backend = backend;
  }

  public static ModeRunner of(Settings settings) {
    return of(settings, Backend.USUAL);
  }

  public static ModeRunner of(Settings settings, Backend backend) {
    return switch (settings.mode()) {
      case SYNC -> new SyncRunner(settings, backend);
      case ASYNC -> new AsyncRunner(settings, backend);
      case GOSSIP -> new GossipRunner(settings, backend);
    };
  }

  /** Throws {@link InvalidInputException} unless the settings can work with so many workers. */
  public abstract void check(int numWorkers);

  /** Returns the algorithm, as far as the planner must know it. */
  abstract Method method();

  /** Returns the folder that holds this mode's checkpoints within a checkpoint directory. */
  abstract String folder(String directory);

  /** Runs the warm start, if any, and the main run. */
  abstract TrainingRun train(
      Plan plan, TrainingData data, RunSettings run, ProgressListener progress);

  /** Returns the runner with what {@link ReplicaPlan} assumes in place of the workers' defaults. */
  ModeRunner forReplicas(boolean handsOverArrays) {
    return this;
  }

  /** Adds the parameter servers to a plan, unless the user has placed them. */
  Plan placed(Plan plan, Workload work, Resources resources, @Nullable Integer savedShards) {
    return plan;
  }

  /** Estimates the memory of a {@linkplain #placed placed} plan. */
  MemoryPlan memory(Plan plan, Resources resources) {
    return MemoryPlan.of(plan, resources);
  }

  /** Describes the settings to the planner. */
  public Request request() {
    Choice<Aggregation> aggregation = settings.choice(Keys.AGGREGATION);
    Request.Balancing balancing =
        settings.get(Keys.PIN_ROWS)
            ? Request.Balancing.NONE
            : balancesLoad() ? Request.Balancing.BY_SPEED : Request.Balancing.STEALING;
    return new Request(
        method(),
        new Request.Rows(
            settings.find(Keys.FIXED_WORKERS),
            settings.get(Keys.MIN_WORKERS),
            settings.find(Keys.LAYOUT),
            balancing,
            settings.get(Keys.SHARES_ROWS),
            settings.get(Keys.SPREADS)),
        settings.steps(),
        settings.get(Keys.STEP_RULES),
        new Request.Limits(
            settings.choice(Keys.EPOCHS),
            settings.without(Keys.EPOCHS).get(Keys.EPOCHS),
            new StopRule(settings.get(Keys.MAX_ITERATIONS), settings.get(Keys.TOLERANCE)),
            settings.isSet(Keys.MAX_ITERATIONS),
            settings.isSet(Keys.TOLERANCE),
            settings.get(Keys.TARGET).objective()),
        settings.find(Keys.LOCAL_PASSES),
        aggregation == null
            ? null
            : new Choice<>(aggregation.value().optionName(), aggregation.reason()),
        refinement(),
        settings.get(Keys.VALIDATION_REQUEST),
        settings.get(Keys.OUTPUT));
  }

  /**
   * Returns true if the speeds of the executors may decide which rows each gets. A checkpoint needs
   * the same rows when it is resumed.
   */
  public boolean balancesLoad() {
    return method().family() == Method.Family.SERVER
        && !settings.get(Keys.PIN_ROWS)
        && !settings.get(Keys.SHARES_ROWS)
        && !settings.usesCheckpoints();
  }

  private @Nullable Choice<Boolean> refinement() {
    if (settings.isSet(Keys.REFINEMENT)) {
      return settings.choice(Keys.REFINEMENT);
    }
    return settings.get(Keys.ALLOW_DISCONNECTED)
        ? new Choice<>(false, "it would hide that the nodes disagree")
        : null;
  }

  /** Returns where the run is saved, or null. */
  @Nullable Checkpoints checkpoints() {
    return settings.checkpoints();
  }

  /** Returns the same with the lines of a plan in their manifests. */
  @Nullable Checkpoints checkpoints(Plan plan, TrainingData data) {
    return settings.isSet(Keys.CHECKPOINT_DIR)
        ? saving(SavedPlan.words(plan, data)).checkpoints()
        : null;
  }

  /** Returns the checkpoint directory that the run resumes, or null. */
  @Nullable String resumeFrom() {
    return settings.find(Keys.RESUME);
  }

  private static String refinementFolder(String directory) {
    return SyncSettings.checkpointFolder(Checkpoints.refinementDirectory(directory));
  }

  /** Returns the plan of the checkpoint that the run resumes. */
  public SavedPlan saved(Configuration conf) {
    String directory = resumeFrom();
    if (directory == null) {
      return SavedPlan.NONE;
    }
    SavedPlan main = SavedPlan.read(folder(directory), conf);
    if (!main.exists() && !settings.isSet(Keys.GOSSIP_ALGORITHM)) {
      SavedPlan ofReplicas = SavedPlan.read(forReplicas(false).folder(directory), conf);
      main = ofReplicas.isOfReplicas() ? ofReplicas : main;
    }
    // A run may have saved only its refinement, whose held-out rows depend on the layout too.
    return main.followedBy(SavedPlan.read(refinementFolder(directory), conf));
  }

  /** Returns the mode's own folder in it. */
  @Nullable String resumeFolder() {
    return settings.isSet(Keys.RESUME) ? folder(settings.get(Keys.RESUME)) : null;
  }

  /**
   * Starts anew if the run resumes from its own checkpoint directory and that is still empty, so
   * that the same settings serve a first attempt and a restart.
   */
  ModeRunner resumingIfSaved(Configuration conf) {
    String directory = settings.find(Keys.CHECKPOINT_DIR);
    String own = resumeFolder();
    if (directory == null || own == null || !RunDirectory.isSame(directory, resumeFrom(), conf)) {
      return this;
    }
    String refinement = refinementFolder(directory);
    if (!Stream.of(own, refinement)
        .allMatch(folder -> CheckpointDirectory.at(Setting.RESUME, folder, "", conf).isEmpty())) {
      return this;
    }
    LOG.warn("no checkpoint in {} yet; starting from the beginning", UrlPasswords.hidden(own));
    return withoutResuming();
  }

  /** Returns the runner whose manifests have these further lines. */
  ModeRunner saving(Map<String, String> lines) {
    Checkpoints given = checkpoints();
    return given == null ? this : saving(given.withPlan(lines));
  }

  private ModeRunner saving(Checkpoints other) {
    return of(
        settings
            .with(Keys.CHECKPOINT_DIR, other.directory())
            .with(Keys.MANIFEST_LINES, other.plan()),
        backend);
  }

  /** Returns the runner whose trainer begins with the weights of its objective. */
  ModeRunner withoutResuming() {
    return of(settings.without(Keys.RESUME), backend);
  }

  /** Returns the runner with the directory that {@link RunDirectory#claim} grants a fit. */
  ModeRunner claimingDirectory(SparkContext spark) {
    Checkpoints given = checkpoints();
    return given == null ? this : saving(RunDirectory.claim(given, resumeFrom(), spark));
  }
}
