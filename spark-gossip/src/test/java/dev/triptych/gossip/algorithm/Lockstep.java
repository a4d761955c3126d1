package dev.triptych.gossip.algorithm;

import dev.triptych.core.optimizer.Sgd;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.GossipNode;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** All nodes round by round in one thread. */
final class Lockstep {
  private final MixingSequence mixing;
  private final List<GossipNode> nodes = new ArrayList<>();
  private Gradient gradientOf = (node, x, gradient) -> {};
  private double stepSize;

  /** Nodes with zero weights and plain SGD. */
  Lockstep(GossipAlgorithm algorithm, MixingSequence mixing, int numParameters) {
    this.mixing = mixing;
    List<Integer> all = IntStream.range(0, mixing.numNodes()).boxed().toList();
    for (int i : all) {
      GossipNode node =
          new GossipNode(
              new NodeState(i, numParameters, new Sgd()),
              (RoundAlgorithm) algorithm,
              mixing,
              round -> stepSize,
              (round, state, gradient) -> gradientOf.at(i, state.weights(), gradient));
      node.join(Epoch.ofAll(all.size(), 0));
      nodes.add(node);
    }
  }

  /** Sets a node's weights. */
  void start(int node, double... weights) {
    node(node).finishRound(weights);
  }

  /** Fills a node's gradient at x. */
  interface Gradient {
    void at(int node, double[] x, double[] gradient);
  }

  void run(int rounds, Gradient gradient, double stepSize) {
    for (int t = 0; t < rounds; t++) {
      round(nodes.get(0).round(), gradient, stepSize);
    }
  }

  void round(long t, Gradient gradient, double stepSize) {
    this.gradientOf = gradient;
    this.stepSize = stepSize;
    Message[] sent = new Message[nodes.size()];
    for (int i = 0; i < sent.length; i++) {
      int self = i;
      nodes.get(i).compute((round, message) -> sent[self] = message);
    }
    for (int i = 0; i < sent.length; i++) {
      int self = i;
      int[] sources = mixing.at(t).sources(i);
      nodes
          .get(i)
          .average(
              IntStream.of(sources)
                  .filter(source -> source != self)
                  .mapToObj(source -> sent[source])
                  .toArray(Message[]::new));
    }
  }

  NodeState node(int node) {
    return nodes.get(node).state();
  }

  /** The first weight of each node. */
  double[] first() {
    return nodes.stream().mapToDouble(node -> node.state().weights()[0]).toArray();
  }
}
