package dev.triptych.ml;

import dev.triptych.core.plan.ReplicaPlan;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.sync.SyncSettings;
import java.util.Map;
import org.apache.spark.SparkContext;

/**
 * Finds the manifest of the checkpoint that a fit resumes. Internal; public for the command line.
 */
public final class ResumedManifest {
  private ResumedManifest() {}

  /** Returns the manifest that the estimator resumes, or an empty map. */
  public static Map<String, String> of(ModeParams<?> params, SparkContext spark) {
    if (!params.isDefined(params.resumeFrom())) {
      return Map.of();
    }
    Map<String, String> own =
        of(
            params.getResumeFrom(),
            params.getMode(),
            new ModeTraining(params).gossipAlgorithm(),
            spark);
    if (!own.isEmpty() || params.isSet(params.gossipAlgorithm())) {
      return own;
    }
    Map<String, String> ofReplicas =
        of(params.getResumeFrom(), params.getMode(), ReplicaPlan.GOSSIP_ALGORITHM, spark);
    return ofReplicas.containsKey(LocalSteps.CORES) ? ofReplicas : own;
  }

  /** The same for a directory, a mode and, in gossip mode, an algorithm. */
  public static Map<String, String> of(
      String directory, String mode, String algorithm, SparkContext spark) {
    String folder =
        switch (mode) {
          case "sync" -> SyncSettings.checkpointFolder(directory);
          case "gossip" ->
              GossipSettings.checkpointFolder(directory, GossipAlgorithms.byName(algorithm));
          default -> directory;
        };
    return CheckpointDirectory.newestFingerprint(folder, HadoopConf.of(spark));
  }
}
