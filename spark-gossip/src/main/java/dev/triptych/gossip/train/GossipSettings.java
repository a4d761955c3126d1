package dev.triptych.gossip.train;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.training.RunSettings;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.spark.checkpoint.Checkpoints;
import java.io.Serializable;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the decentralized trainer. Worker i is node i.
 *
 * @param run what all modes share
 * @param graph of N nodes, with the averaging weights of every round
 * @param algorithm one of {@link dev.triptych.gossip.algorithm.GossipAlgorithms}
 * @param allowDisconnected train although the graph cannot reach consensus, to watch it happen
 * @param checkpoints where and how often the run is saved, or null
 * @param resumeFrom directory of a run that was saved and goes on here, or null
 */
public record GossipSettings(
    RunSettings run,
    GossipGraph graph,
    GossipAlgorithm algorithm,
    boolean allowDisconnected,
    @Nullable Checkpoints checkpoints,
    @Nullable String resumeFrom)
    implements Serializable {

  /** A run that is neither saved nor resumed. */
  public GossipSettings(
      RunSettings run, GossipGraph graph, GossipAlgorithm algorithm, boolean allowDisconnected) {
    this(run, graph, algorithm, allowDisconnected, null, null);
  }

  /** The same run, saved now and then and going on from what was saved. */
  public GossipSettings withDurability(
      @Nullable Checkpoints saving, @Nullable String resumingFrom) {
    return new GossipSettings(run, graph, algorithm, allowDisconnected, saving, resumingFrom);
  }

  /** Returns the folder that holds an algorithm's checkpoints within a checkpoint directory. */
  public static String checkpointFolder(String directory, GossipAlgorithm algorithm) {
    return directory + "/gossip-" + algorithm.name();
  }

  /** Returns false if the nodes average in pairs instead. */
  boolean hasRounds() {
    return algorithm instanceof RoundAlgorithm;
  }

  /** Algorithm and graph under their names on the command line. */
  Map<String, String> graphInWords() {
    Map<String, String> words = new LinkedHashMap<>();
    words.put("gossip-algorithm", algorithm.name());
    words.putAll(algorithm.inWords());
    words.put("topology", graph.topology().name());
    words.put("mixing", hasRounds() ? graph.mixing().rule() : "pairwise");
    return words;
  }

  /**
   * @throws InvalidInputException if graph and workers differ in number, or a run without rounds is
   *     to be saved
   */
  public GossipSettings {
    require(
        graph.topology().numNodes() == run.numWorkers(),
        "topology %s has %d nodes and there are %d workers: every worker is one node",
        graph.topology().name(),
        graph.topology().numNodes(),
        run.numWorkers());
    require(
        (checkpoints == null && resumeFrom == null) || algorithm instanceof RoundAlgorithm,
        "%s: %s %s has no rounds between which all nodes could be saved",
        checkpoints == null ? Setting.RESUME : Setting.CHECKPOINT_DIR,
        Setting.GOSSIP_ALGORITHM,
        algorithm.name());
  }
}
