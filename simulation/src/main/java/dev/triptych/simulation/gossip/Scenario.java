package dev.triptych.simulation.gossip;

import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.rounds.GossipNode;

/**
 * A run to be simulated: f_i(x) = ½ curvature · ‖x − start_i‖² at node i, which starts at start_i.
 *
 * @param curvature 0 for averaging alone
 * @param starts by node
 */
public record Scenario(
    MixingSequence mixing,
    RoundAlgorithm algorithm,
    Optimizer optimizer,
    double[][] starts,
    double curvature,
    double stepSize,
    long numRounds) {

  int numNodes() {
    return mixing.numNodes();
  }

  GossipNode node(int node) {
    return new GossipNode(
        new NodeState(node, starts[node], optimizer),
        algorithm,
        mixing,
        round -> stepSize,
        (round, state, gradient) -> {
          for (int p = 0; p < gradient.length; p++) {
            gradient[p] = curvature * (state.weights()[p] - starts[node][p]);
          }
        });
  }
}
