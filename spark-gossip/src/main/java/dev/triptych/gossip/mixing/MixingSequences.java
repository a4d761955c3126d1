package dev.triptych.gossip.mixing;

import dev.triptych.core.InvalidInputException;
import dev.triptych.gossip.topology.GraphName;
import dev.triptych.gossip.topology.Topology;
import java.util.ArrayList;
import java.util.List;

/** The time-varying graphs by name; they come with their weights. */
public final class MixingSequences {
  private static final String ONE_PEER_EXPONENTIAL = "one-peer-exponential";
  private static final String BASE_K = "base-k";
  private static final List<String> NAMES = List.of(ONE_PEER_EXPONENTIAL, BASE_K);

  private MixingSequences() {}

  /** Names in the order of the documentation. */
  public static List<String> names() {
    return NAMES;
  }

  /** Whether there is a time-varying graph of that name, whatever its arguments. */
  public static boolean isName(String text) {
    return NAMES.contains(GraphName.parse(text).name());
  }

  /**
   * The graph called {@code text}, such as {@code base-k} or {@code base-k:2}, on {@code numNodes}
   * nodes.
   *
   * @throws InvalidInputException if there is no such graph, or none of that size
   */
  public static MixingSequence byName(String text, int numNodes) {
    GraphName name = GraphName.parse(text);
    if (!NAMES.contains(name.name())) {
      throw new InvalidInputException(
          "unknown topology '" + text + "': expected one of " + String.join(", ", NAMES));
    }
    List<RoundWeights> rounds =
        name.name().equals(BASE_K)
            ? baseGraph(name.checked(BASE_K + "[:K]"), numNodes)
            : onePeerExponential(name.checked(ONE_PEER_EXPONENTIAL), numNodes);
    return MixingSequence.periodic(
        rounds.stream().map(round -> round.withRest().build(name.name())).toList());
  }

  private static List<RoundWeights> baseGraph(GraphName name, int numNodes) {
    int maxDegree = name.count(0, "number of neighbors", 1, Topology.MAX_NODES, 1);
    Topology.checkSize(name.text(), numNodes, 2L * maxDegree * numNodes);
    return BaseGraph.rounds(numNodes, maxDegree);
  }

  /**
   * The one-peer exponential graph (Ying et al., Exponential graph is provably efficient for
   * decentralized deep training, NeurIPS 2021): in round t node i takes half of its own value and
   * half of node i + 2^(t mod τ)'s, τ = ⌈log2 n⌉. For n = 2^τ any τ rounds in a row are exactly the
   * mean; for other n the distance only shrinks.
   */
  private static List<RoundWeights> onePeerExponential(GraphName name, int numNodes) {
    Topology.checkSize(name.text(), numNodes, 20L * numNodes);
    List<RoundWeights> rounds = new ArrayList<>();
    for (int hop = 1; hop < numNodes || rounds.isEmpty(); hop <<= 1) {
      RoundWeights round = new RoundWeights(numNodes);
      for (int i = 0; i < numNodes; i++) {
        round.hear(i, (i + hop) % numNodes, 0.5);
      }
      rounds.add(round);
    }
    return rounds;
  }
}
