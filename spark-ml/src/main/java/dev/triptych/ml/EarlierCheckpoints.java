package dev.triptych.ml;

import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.spark.HadoopConf;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.sync.SyncSettings;
import org.apache.spark.SparkContext;

/** Recognizes checkpoints of fits that were planned without safeguards against overfitting. */
final class EarlierCheckpoints {
  private EarlierCheckpoints() {}

  /** Returns true if the estimator resumes one. Its factorization machine has every feature. */
  static boolean areResumed(ModeParams<?> params, SparkContext spark) {
    if (!params.isDefined(params.resumeFrom())) {
      return false;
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
    return Checkpoints.lacksSafeguards(
        CheckpointDirectory.newestFingerprint(folder, HadoopConf.of(spark)));
  }
}
