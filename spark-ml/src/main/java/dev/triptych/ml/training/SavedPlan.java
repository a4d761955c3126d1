package dev.triptych.ml.training;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.OptionName;
import dev.triptych.core.Setting;
import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.optimizer.AdaGrad;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Optimizers;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.Plan;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.SyncSettings;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import org.apache.hadoop.conf.Configuration;
import org.jspecify.annotations.Nullable;

/**
 * The plan in a checkpoint's manifest. A resumed run takes its transform and steps from there, so
 * that it does not depend on what the planner would choose today.
 *
 * @param manifest empty if there is no checkpoint
 * @param isRefinement whether the run had finished its main phase
 */
record SavedPlan(Map<String, String> manifest, boolean isRefinement) {
  private static final String RECIPE = "plan-transform";
  private static final String RESCALES = "plan-rescales-weights";

  /** Returns the folder in which the refinement of a run has its checkpoints. */
  private static String refinementFolder(String directory) {
    return SyncSettings.checkpointFolder(Checkpoints.refinementDirectory(directory));
  }

  static SavedPlan read(ModeRunner mode, Configuration conf) {
    if (mode.resumeFrom() == null || mode.resumeFolder() == null) {
      return new SavedPlan(Map.of(), false);
    }
    Map<String, String> main = CheckpointDirectory.newestFingerprint(mode.resumeFolder(), conf);
    Map<String, String> refinement =
        CheckpointDirectory.newestFingerprint(refinementFolder(mode.resumeFrom()), conf);
    return new SavedPlan(main.isEmpty() ? refinement : main, !refinement.isEmpty());
  }

  /** Returns the keys and values that a plan adds to a manifest. The trainers add the steps. */
  static Map<String, String> words(Plan plan, TrainingData data) {
    Map<String, String> words =
        new LinkedHashMap<>(
            Checkpoints.origin(
                data.blocks().context().applicationId(),
                plan.replicas() == null ? data.numWorkers() : plan.replicas().count()));
    LocalSteps local = plan.trainerSteps().local();
    if (local != null) {
      words.putAll(local.inWords());
    }
    if (plan.validation() != null || plan.safeguards().considersValidation()) {
      words.put(Checkpoints.VALIDATION, String.valueOf(plan.safeguards().heldOut().value()));
    }
    words.put(RESCALES, String.valueOf(plan.transform().rescalesWeights()));
    FeatureTransform.Recipe recipe = plan.transform().recipe();
    if (recipe != null) {
      words.put(RECIPE, word(recipe));
    }
    if (plan.safeguards().isStratified()) {
      words.put(Checkpoints.SPLIT, "stratified");
    }
    return words;
  }

  private static String word(FeatureTransform.Recipe recipe) {
    return "scales-values=%s standardizes=%s splits-rows=%s"
        .formatted(recipe.scalesValues(), recipe.standardizes(), recipe.splitsRows());
  }

  /** Returns null if the checkpoint has no plan. */
  FeatureTransform.@Nullable Recipe recipe() {
    String word = manifest.get(RECIPE);
    return word == null
        ? null
        : new FeatureTransform.Recipe(
            word.contains("scales-values=true"),
            word.contains("standardizes=true"),
            word.contains("splits-rows=true"));
  }

  /** Returns null without a checkpoint of the main run. */
  @Nullable Double epochs() {
    return isRefinement || !manifest.containsKey("epochs")
        ? null
        : Double.valueOf(manifest.get("epochs"));
  }

  /** Returns null unless the checkpoint is one of parameter servers. */
  @Nullable Integer numShards() {
    return manifest.containsKey("shards") ? Integer.valueOf(manifest.get("shards")) : null;
  }

  /** Replicas and workers cannot continue each other's state. */
  void checkReplicas(Layout layout) {
    boolean wereReplicas = manifest.containsKey(LocalSteps.CORES);
    require(
        manifest.isEmpty() || isRefinement || wereReplicas == (layout.replicas() != null),
        "%s: the checkpoint is from a fit with replicas; resume it without setting the workers, the batch size or the algorithm",
        Setting.RESUME);
  }

  /** Rejects another penalty scale, which the checksum of the data does not show. */
  void check(FeatureTransform transform) {
    boolean rescaled = Boolean.parseBoolean(manifest.get(RESCALES));
    require(
        rescaled == transform.rescalesWeights() && Objects.equals(recipe(), transform.recipe()),
        "%s: the checkpoint is from a run with the features scaled differently, this one has them %s; use the same data and standardization",
        Setting.RESUME,
        transform.describe());
  }

  /** Leaves out what it cannot read; the trainer then names the setting that differs. */
  Request.StepSettings steps() {
    try {
      return !manifest.containsKey("step-size")
          ? Request.StepSettings.NONE
          : new Request.StepSettings(
              optimizer(manifest.getOrDefault("optimizer", "")),
              Double.valueOf(manifest.get("step-size")),
              OptionName.parse(StepSize.Schedule.class, manifest.getOrDefault("schedule", "")),
              manifest.containsKey("batch") ? Integer.valueOf(manifest.get("batch")) : null);
    } catch (IllegalArgumentException e) {
      return Request.StepSettings.NONE;
    }
  }

  /** Reads the optimizers that the planner chooses; others must be requested again. */
  private static @Nullable Optimizer optimizer(String text) {
    try {
      Optimizer optimizer = Optimizers.parse(text);
      return optimizer.averages() || optimizer instanceof AdaGrad ? optimizer : null;
    } catch (IllegalArgumentException e) {
      return null;
    }
  }
}
