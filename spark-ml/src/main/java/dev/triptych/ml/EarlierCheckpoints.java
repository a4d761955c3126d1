package dev.triptych.ml;

import dev.triptych.core.model.ItemFactors;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.spark.HadoopConf;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.sync.SyncSettings;
import java.util.Map;
import org.apache.spark.SparkContext;

/** Recognizes checkpoints of fits that would be planned with another model today. */
final class EarlierCheckpoints {
  private EarlierCheckpoints() {}

  /**
   * Returns true if the estimator resumes one without safeguards, whose machine has every feature.
   */
  static boolean areResumed(ModeParams<?> params, SparkContext spark) {
    return Checkpoints.lacksSafeguards(manifest(params, spark));
  }

  /** Returns true if {@code ALS} resumes one whose weights include the users'. */
  static boolean haveUserFactors(ModeParams<?> params, SparkContext spark) {
    Map<String, String> manifest = manifest(params, spark);
    return !manifest.isEmpty() && !ItemFactors.class.getSimpleName().equals(manifest.get("model"));
  }

  private static Map<String, String> manifest(ModeParams<?> params, SparkContext spark) {
    if (!params.isDefined(params.resumeFrom())) {
      return Map.of();
    }
    String directory = params.getResumeFrom();
    String folder =
        switch (params.getMode()) {
          case "sync" -> SyncSettings.checkpointFolder(directory);
          case "gossip" ->
              GossipSettings.checkpointFolder(
                  directory, GossipAlgorithms.byName(params.getGossipAlgorithm()));
          default -> directory;
        };
    return CheckpointDirectory.newestFingerprint(folder, HadoopConf.of(spark));
  }
}
