package dev.triptych.ml.training;

import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.Planner;
import dev.triptych.core.plan.ReplicaRequest;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.core.training.MergeRule;
import dev.triptych.ml.settings.Keys;
import dev.triptych.ml.settings.Settings;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.jspecify.annotations.Nullable;

/** Finds the checkpoint that some settings resume, and the layout that it fixes. Internal. */
public final class ResumedRun {
  private ResumedRun() {}

  /** Returns the newest manifest of the settings' mode, or an empty map. */
  public static Map<String, String> manifest(Settings settings, Configuration conf) {
    String directory = settings.find(Keys.RESUME);
    if (directory == null) {
      return Map.of();
    }
    ModeRunner mode = ModeRunner.of(settings);
    Map<String, String> own = CheckpointDirectory.newestFingerprint(mode.folder(directory), conf);
    if (!own.isEmpty()) {
      return own;
    }
    Map<String, String> ofReplicas =
        CheckpointDirectory.newestFingerprint(mode.forReplicas(false).folder(directory), conf);
    // A run may have saved only its refinement, whose held-out rows depend on the layout too.
    String refinement = SavedPlan.refinementFolder(directory);
    return isOfReplicas(ofReplicas) && !settings.isSet(Keys.GOSSIP_ALGORITHM)
        ? ofReplicas
        : CheckpointDirectory.newestFingerprint(refinement, conf);
  }

  public static boolean isOfReplicas(Map<String, String> manifest) {
    return manifest.containsKey(LocalSteps.CORES);
  }

  /**
   * Returns the replicas that a run asks for, or null if a checkpoint of workers rules them out.
   *
   * @param manifest empty unless the run resumes a checkpoint
   */
  public static @Nullable ReplicaRequest replicas(Settings settings, Map<String, String> manifest) {
    Integer count = settings.find(Keys.MODEL_REPLICAS);
    Choice<Integer> asked = count == null ? null : new Choice<>(count, Choice.SET);
    if (!isOfReplicas(manifest)) {
      return manifest.isEmpty() ? new ReplicaRequest(asked, null) : null;
    }
    return new ReplicaRequest(
        asked != null
            ? asked
            : new Choice<>(Integer.valueOf(manifest.get(Checkpoints.WORKERS)), Planner.RESUMED),
        new ReplicaRequest.Saved(
            Integer.parseInt(manifest.get(LocalSteps.CORES)),
            Integer.parseInt(manifest.get(LocalSteps.COUNT)),
            Double.parseDouble(manifest.get(LocalSteps.GAIN)),
            MergeRule.of(manifest)));
  }
}
