package dev.triptych.experiment;

import dev.triptych.async.train.Durability;
import dev.triptych.core.InvalidInputException;
import dev.triptych.core.training.RunSettings;
import dev.triptych.gossip.algorithm.GossipAlgorithm;
import dev.triptych.gossip.algorithm.TrainingConditions;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.train.GossipGraph;
import dev.triptych.gossip.train.GossipSettings;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of gossip mode.
 *
 * @param algorithms each one is a variant of the mode
 * @param topology a name or the path of an edge list
 * @param mixing null for the default of the topology
 * @param globalAverageEvery rounds between global averages, or null for none
 */
public record GossipSpec(
    List<GossipAlgorithm> algorithms,
    String topology,
    @Nullable String mixing,
    int localSteps,
    @Nullable Integer globalAverageEvery,
    boolean allowDisconnected) {
  public static final String DEFAULT_TOPOLOGY = "exponential";

  public GossipSpec {
    algorithms = List.copyOf(algorithms);
  }

  /** Throws {@link InvalidInputException} unless all algorithms can run on this many nodes. */
  public void checkGraph(int numNodes) {
    for (GossipAlgorithm algorithm : algorithms) {
      GossipGraph graph = graph(numNodes, algorithm.name());
      TrainingConditions.checkGraph(algorithm, graph.topology(), graph.mixing(), allowDisconnected);
    }
  }

  /** Returns the same algorithms on a graph that exists for any number of nodes. */
  GossipSpec withDefaultGraph() {
    return new GossipSpec(
        algorithms, DEFAULT_TOPOLOGY, null, localSteps, globalAverageEvery, false);
  }

  GossipAlgorithm algorithm(String name) {
    return algorithms.stream().filter(each -> each.name().equals(name)).findFirst().orElseThrow();
  }

  GossipGraph graph(int numNodes, String algorithmName) {
    GossipGraph graph = GossipGraph.of(topology, numNodes, mixing, algorithm(algorithmName));
    MixingSequence weights = graph.mixing().withLocalSteps(localSteps);
    return new GossipGraph(
        graph.topology(),
        globalAverageEvery == null ? weights : weights.withGlobalAverage(globalAverageEvery));
  }

  GossipSettings settings(RunSettings run, String algorithmName, Durability durability) {
    return new GossipSettings(
        run,
        graph(run.numWorkers(), algorithmName),
        algorithm(algorithmName),
        allowDisconnected,
        durability.checkpoints(),
        durability.resumeFrom());
  }

  GossipSpec withOnly(String algorithmName) {
    return new GossipSpec(
        List.of(algorithm(algorithmName)),
        topology,
        mixing,
        localSteps,
        globalAverageEvery,
        allowDisconnected);
  }
}
