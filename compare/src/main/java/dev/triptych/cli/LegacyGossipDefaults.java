package dev.triptych.cli;

import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.deploy.SparkHadoopUtil;
import org.apache.spark.sql.SparkSession;
import picocli.CommandLine;
import scala.Option;

/**
 * Lets an unchanged command resume a gossip run that began under the former defaults, D-PSGD on a
 * ring. Explicit options always win.
 */
final class LegacyGossipDefaults {
  private static final String ALGORITHM = "dpsgd";
  private static final String TOPOLOGY = "ring";

  private LegacyGossipDefaults() {}

  static void applyTo(TrainingOptions options, CommandLine command) {
    String directory = options.async.resume;
    GossipOptions gossip = options.gossip;
    if (directory == null
        || !options.modes.contains(Mode.GOSSIP)
        || gossip.algorithmNames.isEmpty()
        || !GossipAlgorithms.names().containsAll(gossip.algorithmNames)) {
      return;
    }
    Option<SparkSession> active = SparkSession.getActiveSession();
    Configuration conf =
        active.isDefined()
            ? active.get().sparkContext().hadoopConfiguration()
            : SparkHadoopUtil.get().newConfiguration(options.spark.settings.conf());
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
  }

  private static Map<String, String> fingerprint(
      String directory, String algorithm, Configuration conf) {
    String folder = GossipSettings.checkpointFolder(directory, GossipAlgorithms.byName(algorithm));
    return CheckpointDirectory.newestFingerprint("--resume", folder, conf);
  }

  private static boolean isSet(CommandLine command, String flag) {
    return command.getParseResult().hasMatchedOption(flag)
        || (command.getDefaultValueProvider() instanceof ConfigFile file
            && file.values().containsKey(flag));
  }
}
