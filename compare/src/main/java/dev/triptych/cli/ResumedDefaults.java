package dev.triptych.cli;

import static dev.triptych.cli.CommandText.isSet;

import dev.triptych.cli.output.ResultFolder;
import dev.triptych.core.plan.ReplicaPlan;
import dev.triptych.core.training.LocalSteps;
import dev.triptych.experiment.AsyncOptions;
import dev.triptych.experiment.GossipOptions;
import dev.triptych.experiment.Mode;
import dev.triptych.gossip.algorithm.GossipAlgorithms;
import dev.triptych.gossip.topology.Topologies;
import dev.triptych.gossip.train.GossipSettings;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.checkpoint.RunDirectory;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.sync.SyncSettings;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.commons.lang3.math.NumberUtils;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.SparkConf;
import org.apache.spark.deploy.SparkHadoopUtil;
import org.apache.spark.sql.SparkSession;
import picocli.CommandLine;
import scala.Option;

/**
 * Takes defaults from a checkpoint, so that an unchanged command resumes it: the number of workers,
 * the kind of objective, and the algorithm and topology of gossip. Explicit options always win. A
 * later attempt of a YARN application resumes the checkpoints of an earlier one.
 */
final class ResumedDefaults {
  private ResumedDefaults() {}

  static void applyTo(TrainingOptions options, CommandLine command) {
    AsyncOptions async = options.async;
    if (async.resume == null && async.checkpointDir == null) {
      return;
    }
    SparkConf settings = options.spark.settings.conf();
    Option<SparkSession> active = SparkSession.getActiveSession();
    Configuration conf =
        active.isDefined()
            ? HadoopConf.of(active.get().sparkContext())
            : SparkHadoopUtil.get().newConfiguration(settings);
    String application = ResultFolder.yarnApplication(settings);
    if (application != null
        && async.checkpointDir != null
        && RunDirectory.manifests(async.checkpointDir, conf).stream()
            .anyMatch(saved -> application.equals(saved.get(Checkpoints.APPLICATION)))) {
      async.resume = async.checkpointDir;
    }
    String directory = async.resume;
    if (directory == null) {
      return;
    }
    if (options.comparison.modes.contains(Mode.GOSSIP)) {
      followGossip(options.gossip, command, directory, conf);
    }
    Map<String, String> saved = manifests(options, directory, conf).findFirst().orElse(Map.of());
    options.manifest = saved;
    options.problem.fitsDefaults =
        saved.isEmpty() || saved.containsKey(Checkpoints.FITTED_DEFAULTS);
    async.planLines = options.problem.fitsDefaults ? async.planLines : Map.of();
    if (!isSet(command, "--workers")) {
      options.run.workers =
          NumberUtils.toInt(
              saved.getOrDefault("workers", saved.get(Checkpoints.WORKERS)), options.run.workers);
    }
  }

  /** Returns the newest manifest of each mode and phase that has one. */
  private static Stream<Map<String, String>> manifests(
      TrainingOptions options, String directory, Configuration conf) {
    List<String> folders = new ArrayList<>();
    if (options.comparison.modes.contains(Mode.GOSSIP)) {
      options.gossip.algorithmNames.stream()
          .filter(GossipAlgorithms.names()::contains)
          .forEach(
              name ->
                  folders.add(
                      GossipSettings.checkpointFolder(directory, GossipAlgorithms.byName(name))));
    }
    if (options.comparison.modes.contains(Mode.ASYNC)) {
      folders.add(directory);
    }
    if (options.comparison.modes.contains(Mode.SYNC)) {
      folders.add(SyncSettings.checkpointFolder(directory));
    }
    folders.add(SyncSettings.checkpointFolder(Checkpoints.refinementDirectory(directory)));
    Stream<Map<String, String>> ofReplicas =
        options.comparison.modes.contains(Mode.GOSSIP)
            ? Stream.of(fingerprint(directory, ReplicaPlan.GOSSIP_ALGORITHM, conf))
            : Stream.empty();
    return Stream.concat(
        ofReplicas.filter(saved -> saved.containsKey(LocalSteps.CORES)),
        folders.stream()
            .map(folder -> CheckpointDirectory.newestFingerprint(folder, conf))
            .filter(saved -> !saved.isEmpty()));
  }

  /** Replicas are left out, because their algorithm and topology follow from the plan. */
  private static void followGossip(
      GossipOptions gossip, CommandLine command, String directory, Configuration conf) {
    boolean isChosen = isSet(command, "--gossip-algorithm");
    List<String> names = new ArrayList<>(gossip.algorithmNames);
    names.addAll(isChosen ? List.of() : GossipAlgorithms.names());
    names.retainAll(GossipAlgorithms.names());
    for (String name : names) {
      Map<String, String> saved = fingerprint(directory, name, conf);
      if (!saved.isEmpty() && !saved.containsKey(LocalSteps.CORES)) {
        gossip.algorithmNames = isChosen ? gossip.algorithmNames : List.of(name);
        String topology = saved.getOrDefault("topology", "");
        if (!isSet(command, "--topology") && Topologies.names().contains(topology)) {
          gossip.topology = topology;
        }
        return;
      }
    }
  }

  private static Map<String, String> fingerprint(
      String directory, String algorithm, Configuration conf) {
    String folder = GossipSettings.checkpointFolder(directory, GossipAlgorithms.byName(algorithm));
    return CheckpointDirectory.newestFingerprint(folder, conf);
  }
}
