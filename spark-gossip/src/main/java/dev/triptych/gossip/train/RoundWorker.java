package dev.triptych.gossip.train;

import dev.triptych.core.timeline.Activity;
import dev.triptych.gossip.algorithm.Message;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.exchange.NodeTransport;
import dev.triptych.gossip.exchange.RoundMailbox;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.GossipNode;
import dev.triptych.gossip.rounds.Neighbourhood;
import dev.triptych.gossip.train.NodeWorker.EpochWork;
import dev.triptych.spark.worker.LentCores;
import dev.triptych.spark.worker.Worker;

/** Drives a {@link GossipNode}: brings its messages round by round. */
final class RoundWorker extends NodeWorker {
  private final GossipNode node;
  private long lastSnapshot;
  private volatile long sentRound = -1;

  RoundWorker(Segment segment, SegmentEnd end, Worker worker) {
    super(segment, end, worker);

    this.node = segment.roundNode(loadState(), localWork(worker));
    // The segment before has a snapshot of its last round, which is where this one begins.
    this.lastSnapshot = segment.first() == 0 ? -1 : segment.first();
  }

  private GossipNode.Gradient localWork(Worker worker) {
    GossipNode.Gradient steps =
        LocalGradient.ofRounds(
            segment,
            worker.rows(),
            number,
            new LentCores(segment.run().maxWait()),
            () -> node.state());
    return (round, weights, change) ->
        gradientOf.paced(round, () -> steps.at(round, weights, change));
  }

  @Override
  long round() {
    // To the membership protocol, a node at an early end has finished the segment.
    return node.round() < end.update() ? node.round() : segment.end();
  }

  @Override
  long sentRound() {
    return sentRound;
  }

  @Override
  EpochWork open(Epoch epoch, NodeTransport transport, Neighbourhood neighbourhood) {
    RoundMailbox mailbox = new RoundMailbox(transport, number, neighbourhood);
    return () -> train(epoch, mailbox);
  }

  private void train(Epoch epoch, RoundMailbox mailbox) throws InterruptedException {
    node.join(epoch);
    do {
      keepSnapshotIfDue();
    } while (end.mayBegin(node.round()) && round(epoch, mailbox));
    tally.divergedAt = mailbox.stoppedAt();
    tally.now(Activity.WAITING);
    mailbox.arrived();
  }

  /** One round; false if the epoch is over, or some node saw divergence. */
  private boolean round(Epoch epoch, RoundMailbox mailbox) throws InterruptedException {
    boolean finite = node.compute((round, message) -> send(mailbox, round, message));
    if (finite) {
      tally.now(Activity.WAITING);
      Message[] heard = mailbox.receive();
      tally.now(Activity.COMPUTING);
      if (heard == null) {
        return false;
      }
      for (Message message : heard) {
        tally.bytesReceived += message.payloadBytes();
      }
      tally.batches += sentRound < epoch.firstRound() ? 0 : 1; // no gradient in a handover
      finite = node.average(heard);
    }
    if (!finite) {
      mailbox.stop(node.round() + 1);
    }
    return finite;
  }

  private void send(RoundMailbox mailbox, long round, Message message) {
    tally.now(Activity.COMMUNICATING);
    tally.bytesSent += mailbox.send(round, message);
    tally.now(Activity.COMPUTING);
    sentRound = round;
  }

  private void keepSnapshotIfDue() {
    long round = node.round();
    if (round != Epoch.NO_ROUND) {
      tally.since = Math.min(tally.since, round);
    }
    if (round > lastSnapshot && (round == segment.end() || snapshots.isDue(round))) {
      tally.now(Activity.COMPUTING);
      keepSnapshot(round);
    }
  }

  private void keepSnapshot(long round) {
    lastSnapshot = round;
    double[] weights = node.state().result();
    snapshots.keep(
        round, new NodeSnapshot(number, round, round, tally.seconds, tally.bytesSent, weights));
  }

  @Override
  NodeState end(boolean finished) {
    // Who skipped the last rounds because others were further has these weights at the end.
    if (finished && !end.isEarly() && node.round() < segment.end()) {
      keepSnapshot(segment.end());
    }
    return node.state();
  }
}
