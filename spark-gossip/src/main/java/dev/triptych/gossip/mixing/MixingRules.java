package dev.triptych.gossip.mixing;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.Suggestion;
import dev.triptych.gossip.topology.Topology;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The mixing rules by name. A new rule is a new method and one entry here. */
public final class MixingRules {
  private static final Map<String, MixingRule> ALL = new LinkedHashMap<>();

  static {
    add("metropolis", MixingRules::metropolis);
    add("uniform", graph -> uniform(graph, true));
    add("uniform-without-self", graph -> uniform(graph, false));
    add("lazy-metropolis", graph -> lazy(metropolis(graph)));
    add("lazy-uniform", graph -> lazy(uniform(graph, true)));
    add("symmetrized", MixingRules::symmetrized);
    add("fastest", FastestMixing::on);
    add("column-stochastic", MixingRules::columnStochastic);
    add("file", MixingRules::given);
  }

  private MixingRules() {}

  private static void add(String name, Function<Topology, RoundWeights> weights) {
    ALL.put(name, topology -> weights.apply(topology).build(name));
  }

  /** Names in the order of the documentation. */
  public static List<String> names() {
    return List.copyOf(ALL.keySet());
  }

  /**
   * The rule called {@code name}.
   *
   * @throws InvalidInputException if there is none
   */
  public static MixingRule byName(String name) {
    Suggestion.requireOneOf(Setting.MIXING, name, names());
    return Objects.requireNonNull(ALL.get(name));
  }

  /**
   * The rule for a graph when none is asked for: the file's weights where it has some, equal
   * weights on directed graphs (the exponential graphs are always mixed so), Metropolis elsewhere.
   */
  public static MixingRule defaultFor(Topology topology) {
    if (topology.hasWeights()) {
      return byName("file");
    }
    boolean equal = topology.isDirected() || topology.name().equals("exponential");
    return byName(equal ? "uniform" : "metropolis");
  }

  /**
   * Metropolis–Hastings weights w_ij = 1/(1 + max(d_i, d_j)), w_ii = the rest (Xiao, Boyd, Lall
   * 2005): symmetric and doubly stochastic on every undirected graph. Ring: 1/3 each; torus: 1/5
   * each.
   */
  static RoundWeights metropolis(Topology topology) {
    if (topology.isDirected()) {
      throw new InvalidInputException(
          "metropolis weights need an undirected graph and "
              + topology.name()
              + " is directed: use uniform mixing, or give weights in the file");
    }
    RoundWeights weights = new RoundWeights(topology.numNodes());
    for (int i = 0; i < topology.numNodes(); i++) {
      int[] neighbours = topology.senders(i);
      for (int j : neighbours) {
        weights.hear(i, j, 1.0 / (1 + Math.max(neighbours.length, topology.senders(j).length)));
      }
    }
    return weights.withRest();
  }

  /**
   * Equal weights 1/(1+d) for oneself and the d neighbours, or 1/d without oneself. Doubly
   * stochastic on regular graphs only, directed ones included.
   *
   * @param self false leaves out the node's own value; then graphs with an even period, such as an
   *     even ring, oscillate for ever
   */
  private static RoundWeights uniform(Topology topology, boolean self) {
    if (!topology.isRegular()) {
      int[] degrees =
          IntStream.range(0, topology.numNodes())
              .flatMap(i -> IntStream.of(topology.receivers(i).length, topology.senders(i).length))
              .sorted()
              .toArray();
      throw new InvalidInputException(
          "%s mixing needs a graph whose nodes all have the same number of neighbors, and %s has nodes with %d and nodes with %d: %s"
              .formatted(
                  self ? "uniform" : "uniform-without-self",
                  topology.name(),
                  degrees[0],
                  degrees[degrees.length - 1],
                  topology.isDirected() ? "give weights in the file" : "use metropolis mixing"));
    }
    RoundWeights weights = new RoundWeights(topology.numNodes());
    for (int i = 0; i < topology.numNodes(); i++) {
      int[] neighbours = topology.senders(i);
      boolean countsItself = self || neighbours.length == 0;
      double share = 1.0 / (neighbours.length + (countsItself ? 1 : 0));
      for (int j : neighbours) {
        weights.hear(i, j, share);
      }
      if (countsItself) {
        weights.hear(i, i, share);
      }
    }
    return weights;
  }

  /**
   * (I + W)/2 of another rule's W: half as fast, but no eigenvalue is negative, so that nothing
   * oscillates and D² and EXTRA are safe.
   */
  private static RoundWeights lazy(RoundWeights eager) {
    MixingMatrix all = eager.build("eager");
    RoundWeights weights = new RoundWeights(all.numNodes());
    for (int i = 0; i < all.numNodes(); i++) {
      weights.hear(i, i, 0.5);
      for (int j : all.sources(i)) {
        weights.hear(i, j, all.weight(i, j) / 2);
      }
    }
    return weights;
  }

  /**
   * (W + Wᵀ)/2 of the graph's usual W: every edge carries messages both ways, which D² and EXTRA
   * need on directed graphs such as the exponential one. Doubly stochastic if W is.
   */
  private static RoundWeights symmetrized(Topology topology) {
    MixingMatrix oneWay = defaultFor(topology).weights(topology);
    RoundWeights weights = new RoundWeights(topology.numNodes());
    for (int i = 0; i < topology.numNodes(); i++) {
      for (int j : oneWay.sources(i)) {
        weights.both(i, j, oneWay.weight(i, j) / 2);
      }
    }
    return weights;
  }

  /**
   * Every node splits its value evenly among itself and those that hear it, w_ij = 1/(1 +
   * out-degree of j): columns add up to 1 on every directed graph, rows need not. Then only
   * push-sum reaches the mean (Kempe, Dobra, Gehrke 2003; Assran et al. 2019).
   */
  private static RoundWeights columnStochastic(Topology topology) {
    RoundWeights weights = new RoundWeights(topology.numNodes());
    for (int j = 0; j < topology.numNodes(); j++) {
      double share = 1.0 / (1 + topology.receivers(j).length);
      weights.hear(j, j, share);
      for (int i : topology.receivers(j)) {
        weights.hear(i, j, share);
      }
    }
    return weights;
  }

  /**
   * The weights written in the graph's file; a node's own weight is what is left of 1 when none is
   * given.
   */
  private static RoundWeights given(Topology topology) {
    if (!topology.hasWeights()) {
      throw new InvalidInputException(
          "file mixing needs weights in the topology's file, and " + topology.name() + " has none");
    }
    RoundWeights weights = new RoundWeights(topology.numNodes());
    for (int i = 0; i < topology.numNodes(); i++) {
      double others = 0;
      for (int j : topology.senders(i)) {
        others += topology.weight(i, j);
        weights.hear(i, j, topology.weight(i, j));
      }
      double own = topology.weight(i, i);
      double self = own > 0 ? own : 1 - others;
      if (self < -MixingMatrix.SUM_TOLERANCE) {
        throw new InvalidInputException(
            "%s: the weights that node %d gives its neighbors add up to %s, more than 1"
                .formatted(topology.name(), i, others));
      }
      if (Math.abs(others + self - 1) > MixingMatrix.SUM_TOLERANCE) {
        throw new InvalidInputException(
            "%s: node %d's weights add up to %s, expected 1"
                .formatted(topology.name(), i, others + self));
      }
      if (self > MixingMatrix.SUM_TOLERANCE) {
        weights.hear(i, i, self);
      }
    }
    return weights;
  }

  /** Chooses averaging weights for a graph. Stateless. */
  public interface MixingRule {
    /**
     * The weights for a graph.
     *
     * @throws dev.triptych.core.InvalidInputException if the rule does not fit the graph, with the
     *     reason and a way out
     */
    MixingMatrix weights(Topology topology);
  }
}
