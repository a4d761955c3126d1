package dev.triptych.gossip.train;

import dev.triptych.core.timeline.Activity;
import dev.triptych.core.training.Cores;
import dev.triptych.gossip.algorithm.Message;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.GossipNode;
import dev.triptych.gossip.rounds.Neighbourhood;
import dev.triptych.gossip.rounds.RoundInbox;
import dev.triptych.spark.data.WorkerRows;
import java.util.ArrayList;
import java.util.List;

/** A node of {@link VirtualNodes} that trains in rounds, as {@link RoundWorker} does. */
final class VirtualRounds extends VirtualNodes.Node {
  private final List<VirtualRounds> nodes;
  private final Neighbourhood neighbourhood;
  private final RoundAlgorithm algorithm;
  private final GossipNode node;
  private final RoundInbox inbox;
  private boolean computed;
  private long lastSnapshot;

  private VirtualRounds(
      VirtualNodes all,
      Segment segment,
      int number,
      List<VirtualRounds> nodes,
      Neighbourhood neighbourhood) {
    super(all, segment, number);
    this.nodes = nodes;
    this.neighbourhood = neighbourhood;
    this.algorithm = (RoundAlgorithm) segment.settings().algorithm();
    this.node = segment.roundNode(segment.state(number), localWork());
    this.inbox = neighbourhood.inbox(number);
    this.lastSnapshot = segment.first() == 0 ? -1 : segment.first();
  }

  private GossipNode.Gradient localWork() {
    return LocalGradient.ofRounds(
        segment, WorkerRows.of(block), number, Cores.ONE, () -> node.state());
  }

  static List<VirtualRounds> of(VirtualNodes all, Segment segment, int numNodes) {
    Epoch epoch = new Epoch(1, segment.first(), VirtualNodes.numbers(numNodes), List.of());
    Neighbourhood neighbourhood = Neighbourhood.of(epoch, segment.settings().graph().mixing());
    List<VirtualRounds> nodes = new ArrayList<>();
    for (int number = 0; number < numNodes; number++) {
      VirtualRounds node = new VirtualRounds(all, segment, number, nodes, neighbourhood);
      node.node.join(epoch);
      nodes.add(node);
    }
    return nodes;
  }

  /** A round: computes, and sends before or after that. */
  @Override
  void begin() {
    long round = node.round();
    if (round > lastSnapshot && (round == segment.end() || snapshots.isDue(round))) {
      lastSnapshot = round;
      snapshots.keep(round, snapshot(round, round, node.state().result()));
    }
    if (round == segment.end()) {
      finished();
      return;
    }
    now(Activity.COMPUTING);
    long nanos = computing(round);
    long pause = algorithm.sendsBeforeGradient() ? 0 : nanos;
    boolean finite = node.compute((sent, message) -> after(pause, () -> send(sent, message)));
    if (!finite) {
      diverged(round + 1);
      return;
    }
    after(
        nanos,
        () -> {
          computed = true;
          now(Activity.WAITING);
          average();
        });
  }

  private void send(long round, Message message) {
    for (int receiver : neighbourhood.receivers(number, round)) {
      VirtualRounds neighbour = nodes.get(receiver);
      send(
          receiver,
          message.payloadBytes(),
          () -> {
            neighbour.inbox.offer(number, round, message);
            neighbour.tally.bytesReceived += message.payloadBytes();
            neighbour.average();
          });
    }
  }

  /** Ends the round when the node has its gradient and all messages. */
  private void average() {
    if (computed && inbox.isComplete()) {
      computed = false;
      tally.batches++;
      if (node.average(inbox.take())) {
        begin();
      } else {
        diverged(node.round() + 1);
      }
    }
  }

  @Override
  NodeState end() {
    return node.state();
  }
}
