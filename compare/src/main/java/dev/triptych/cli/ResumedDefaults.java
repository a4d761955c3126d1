package dev.triptych.cli;

import static dev.triptych.cli.CommandText.isSet;

import dev.triptych.experiment.Mode;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.sync.SyncSettings;
import java.util.List;
import java.util.Map;
import org.apache.commons.lang3.math.NumberUtils;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.deploy.SparkHadoopUtil;
import org.apache.spark.sql.SparkSession;
import picocli.CommandLine;
import scala.Option;

/**
 * Takes defaults from a checkpoint, so that an unchanged command resumes it: the number of workers,
 * and the former gossip defaults, D-PSGD on a ring. Explicit options always win.
 */
final class ResumedDefaults {
  private static final String ALGORITHM = "dpsgd";
  private static final String TOPOLOGY = "ring";

  private ResumedDefaults() {}

  static void applyTo(TrainingOptions options, CommandLine command) {
    String directory = options.async.resume;
    if (directory == null) {
      return;
    }
    Option<SparkSession> active = SparkSession.getActiveSession();
    Configuration conf =
        active.isDefined()
            ? active.get().sparkContext().hadoopConfiguration()
            : SparkHadoopUtil.get().newConfiguration(options.spark.settings.conf());
    Map<String, String> saved = restoreGossip(options, command, directory, conf);
    if (saved.isEmpty() && options.modes.contains(Mode.ASYNC)) {
      saved = CheckpointDirectory.newestFingerprint(directory, conf);
    }
    if (saved.isEmpty() && options.modes.contains(Mode.SYNC)) {
      saved = CheckpointDirectory.newestFingerprint(SyncSettings.checkpointFolder(directory), conf);
    }
    if (!isSet(command, "--workers")) {
      options.run.workers =
          NumberUtils.toInt(
              saved.getOrDefault("workers", saved.get("plan-workers")), options.run.workers);
    }
  }

  /** Returns the fingerprint of the gossip checkpoint, or an empty map. */
  private static Map<String, String> restoreGossip(
      TrainingOptions options, CommandLine command, String directory, Configuration conf) {
    GossipOptions gossip = options.gossip;
    if (!options.modes.contains(Mode.GOSSIP)
        || gossip.algorithmNames.isEmpty()
        || !GossipAlgorithms.names().containsAll(gossip.algorithmNames)) {
      return Map.of();
    }
    Map<String, String> saved = fingerprint(directory, gossip.algorithmNames.get(0), conf);
    if (saved.isEmpty() && !isSet(command, "--gossip-algorithm")) {
      saved = fingerprint(directory, ALGORITHM, conf);
      if (!saved.isEmpty()) {
        gossip.algorithmNames = List.of(ALGORITHM);
      }
    }
    if (TOPOLOGY.equals(saved.get("topology")) && !isSet(command, "--topology")) {
      gossip.topology = TOPOLOGY;
    }
    return saved;
  }

  private static Map<String, String> fingerprint(
      String directory, String algorithm, Configuration conf) {
    String folder = GossipSettings.checkpointFolder(directory, GossipAlgorithms.byName(algorithm));
    return CheckpointDirectory.newestFingerprint(folder, conf);
  }
}
