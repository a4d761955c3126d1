package dev.triptych.gossip.train;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.SettingMessage;
import dev.triptych.core.Suggestion;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.gossip.mixing.MixingRules;
import dev.triptych.gossip.mixing.MixingRules.MixingRule;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.mixing.MixingSequences;
import dev.triptych.gossip.mixing.Obstacles;
import dev.triptych.gossip.topology.Topologies;
import dev.triptych.gossip.topology.Topology;
import dev.triptych.gossip.topology.TopologyFile;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A graph and its weights, from the names that users give them.
 *
 * @param topology of a time-varying graph, who ever hears whom
 * @param mixing weights by round
 */
public record GossipGraph(Topology topology, MixingSequence mixing) implements Serializable {
  /**
   * @throws IllegalArgumentException if the weights belong to another graph
   */
  public GossipGraph {
    if (mixing.numNodes() != topology.numNodes()) {
      throw new IllegalArgumentException("the weights belong to another graph");
    }
  }

  /**
   * A graph by name or from an edge-list file.
   *
   * @param rule of the weights; null: the graph's own weights, or the usual rule for it
   */
  public static GossipGraph of(
      String nameOrFile, @Nullable Integer numNodes, @Nullable String rule) {
    if (MixingSequences.isName(nameOrFile)) {
      require(
          rule == null, "%s: %s defines its own weights; omit %1$s", Setting.MIXING, nameOrFile);
      MixingSequence mixing = MixingSequences.byName(nameOrFile, needed(nameOrFile, numNodes));
      return new GossipGraph(mixing.union(nameOrFile), mixing);
    }
    Topology topology = fixed(nameOrFile, numNodes);
    MixingRule chosen = rule == null ? MixingRules.defaultFor(topology) : MixingRules.byName(rule);
    return new GossipGraph(topology, MixingSequence.constant(chosen.weights(topology)));
  }

  /** The same with weights that the algorithm can use, unless the user names their rule. */
  public static GossipGraph of(
      String nameOrFile, int numNodes, @Nullable String rule, GossipAlgorithm algorithm) {
    GossipGraph graph = of(nameOrFile, numNodes, rule);
    if (rule != null || MixingSequences.isName(nameOrFile)) {
      return graph;
    }
    // Those of directed graphs are usually not symmetric.
    if (algorithm.name().equals("push-sum") && graph.topology.isDirected()) {
      return of(nameOrFile, numNodes, "column-stochastic");
    }
    return algorithm.obstacle(graph.topology, graph.mixing) == null
        ? graph
        : of(nameOrFile, numNodes, "symmetrized");
  }

  /**
   * Refuses weights that the algorithm cannot use, and graphs that cannot reach consensus.
   *
   * @param allowDisconnected train although the graph cannot reach consensus
   */
  public void check(GossipAlgorithm algorithm, boolean allowDisconnected) {
    String unusable = algorithm.obstacle(topology, mixing);
    require(unusable == null, "%s cannot train here: %s", algorithm.name(), unusable);
    String disconnected = Obstacles.disconnected(topology, mixing);
    require(
        disconnected == null || allowDisconnected,
        "gossip cannot reach consensus: %s%s",
        disconnected,
        new SettingMessage(" (%s trains anyway)", Setting.ALLOW_DISCONNECTED));
  }

  private static Topology fixed(String nameOrFile, @Nullable Integer numNodes) {
    if (Topologies.isName(nameOrFile)) {
      return Topologies.byName(nameOrFile, needed(nameOrFile, numNodes));
    }
    Path file = Path.of(nameOrFile);
    if (!Files.exists(file)) {
      List<String> names = new ArrayList<>(Topologies.names());
      names.addAll(MixingSequences.names());
      Suggestion.requireOneOf(Setting.TOPOLOGY, nameOrFile, names);
    }
    return TopologyFile.read(file, numNodes);
  }

  private static int needed(String name, @Nullable Integer numNodes) {
    if (numNodes == null || numNodes == 0) {
      throw InvalidInputException.of(
          null, "%s: the topology %s needs a number of nodes", Setting.NODES, name);
    }
    return numNodes;
  }
}
