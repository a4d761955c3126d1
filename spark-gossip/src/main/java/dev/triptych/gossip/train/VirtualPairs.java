package dev.triptych.gossip.train;

import dev.triptych.core.timeline.Activity;
import dev.triptych.core.training.DivergenceRule;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.pairing.PairMessage;
import dev.triptych.gossip.pairing.PairOrder;
import dev.triptych.gossip.pairing.PairingNode;
import dev.triptych.gossip.pairing.PairingNode.Patience;
import dev.triptych.gossip.pairing.StepBudget;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;

/** A node of {@link VirtualNodes} that averages in pairs, as {@link PairWorker} does. */
final class VirtualPairs extends VirtualNodes.Node {
  private final List<VirtualPairs> nodes;
  private final StepBudget budget;
  private final NodeState state;
  private final PairingNode node;
  private final double[] gradient;
  private StepBudget.Grant grant = new StepBudget.Grant(0, 0, 0);
  private long averagesBefore;
  private boolean computed;
  private long steps;
  private long nextSnapshot;

  private VirtualPairs(
      VirtualNodes all,
      Segment segment,
      int number,
      List<VirtualPairs> nodes,
      PairOrder order,
      StepBudget budget) {
    super(all, segment, number);
    this.nodes = nodes;
    this.budget = budget;
    this.state = segment.state(number);
    this.steps = state.round();
    this.node =
        new PairingNode(
            number,
            order,
            state.weights().clone(),
            false,
            Patience.within(segment.run().maxWait().toNanos()),
            segment.run().seed() + segment.first() + 1);
    this.gradient = new double[state.weights().length];
    this.nextSnapshot = segment.first() == 0 ? 0 : after(segment.first());
  }

  static List<VirtualPairs> of(VirtualNodes all, Segment segment, int numNodes, StepBudget budget) {
    PairOrder order =
        new PairOrder(
            segment.settings().graph().topology(), new HashSet<>(VirtualNodes.numbers(numNodes)));
    List<VirtualPairs> nodes = new ArrayList<>();
    for (int number = 0; number < numNodes; number++) {
      nodes.add(new VirtualPairs(all, segment, number, nodes, order, budget));
    }
    nodes.forEach(node -> node.progressed(segment.first()));
    return nodes;
  }

  /** A step: starts an average and computes meanwhile. */
  @Override
  void begin() {
    grant = budget.claim(number, 1);
    if (grant.progress() >= nextSnapshot) {
      nodes.forEach(other -> other.progressed(grant.progress()));
    }
    if (grant.steps() == 0) {
      finished();
      return;
    }
    now(Activity.COMPUTING);
    node.start(now(), this::send);
    averagesBefore = node.numAverages();
    gradient(grant.first(), node.weights(), gradient);
    after(
        computing(segment.run().stragglers().clock(grant.first(), grant.progress() / nodes.size())),
        () -> {
          computed = true;
          now(Activity.WAITING);
          step();
        });
  }

  private void send(int to, PairMessage message) {
    VirtualPairs neighbour = nodes.get(to);
    long numBytes = (long) message.numValues() * Double.BYTES;
    send(
        to,
        numBytes,
        () -> {
          neighbour.tally.bytesReceived += numBytes;
          neighbour.node.receive(number, message, neighbour::send);
          neighbour.step();
        });
  }

  /** Ends the step when the node has its gradient and its average is done. */
  private void step() {
    if (!computed || node.isWaiting()) {
      return;
    }
    computed = false;
    double alpha = segment.stepSize(grant.progress() - 1);
    state.adapt(node.weights(), gradient, alpha);
    steps++;
    tally.batches++;
    tally.staleness.add(node.numAverages() - averagesBefore);
    if (DivergenceRule.isFinite(node.weights())) {
      after(0, this::begin); // others get their turn
    } else {
      diverged(grant.progress());
    }
  }

  /** All nodes together have got so many steps: copies the weights if that is due. */
  private void progressed(long ofAll) {
    for (;
        nextSnapshot <= ofAll && nextSnapshot < segment.end();
        nextSnapshot = after(nextSnapshot)) {
      snapshots.keep(nextSnapshot, snapshot(nextSnapshot, steps, node.weights().clone()));
    }
  }

  private long after(long ofAll) {
    return (ofAll / snapshots.interval() + 1) * snapshots.interval();
  }

  @Override
  NodeState end() {
    snapshots.keep(segment.end(), snapshot(segment.end(), steps, node.weights().clone()));
    state.moveTo(node.weights(), steps);
    tally.averages = node.numStarted();
    return state;
  }
}
