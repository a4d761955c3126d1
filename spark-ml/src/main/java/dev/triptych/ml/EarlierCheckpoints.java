package dev.triptych.ml;

import dev.triptych.core.model.ItemFactors;
import dev.triptych.core.plan.ReplicaPlan;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.spark.HadoopConf;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.sync.SyncSettings;
import java.util.Map;
import org.apache.spark.SparkContext;

/**
 * Recognizes checkpoints of fits that would be planned with another model today. Internal; public
 * for the command line.
 */
public final class EarlierCheckpoints {
  private EarlierCheckpoints() {}

  /**
   * Returns true if the estimator resumes one without safeguards, whose machine has every feature.
   */
  static boolean areResumed(ModeParams<?> params, SparkContext spark) {
    return Checkpoints.lacksSafeguards(manifest(params, spark));
  }

  /** Returns true if {@code ALS} resumes one whose weights include the users'. */
  static boolean haveUserFactors(ModeParams<?> params, SparkContext spark) {
    return haveUserFactors(manifest(params, spark));
  }

  /** The same for a directory, a mode and, in gossip mode, an algorithm. */
  public static boolean haveUserFactors(
      String directory, String mode, String algorithm, SparkContext spark) {
    return haveUserFactors(manifest(directory, mode, algorithm, spark));
  }

  private static boolean haveUserFactors(Map<String, String> manifest) {
    return !manifest.isEmpty() && !ItemFactors.NAME.equals(manifest.get("model"));
  }

  /** Returns the manifest that the estimator resumes, or an empty map. */
  static Map<String, String> manifest(ModeParams<?> params, SparkContext spark) {
    if (!params.isDefined(params.resumeFrom())) {
      return Map.of();
    }
    Map<String, String> own =
        manifest(params.getResumeFrom(), params.getMode(), params.getGossipAlgorithm(), spark);
    if (!own.isEmpty() || params.isSet(params.gossipAlgorithm())) {
      return own;
    }
    Map<String, String> ofReplicas =
        manifest(params.getResumeFrom(), params.getMode(), ReplicaPlan.GOSSIP_ALGORITHM, spark);
    return ofReplicas.containsKey(LocalSteps.CORES) ? ofReplicas : own;
  }

  /** The same for a directory, a mode and, in gossip mode, an algorithm. */
  public static Map<String, String> manifest(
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
