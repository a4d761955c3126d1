package dev.triptych.gossip.train;

import dev.triptych.core.timeline.Activity;
import dev.triptych.core.training.SnapshotSchedule;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.exchange.NeighbourTimeoutException;
import dev.triptych.gossip.exchange.NodeTransport;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.EpochRequest.Complaint;
import dev.triptych.gossip.rounds.Neighbourhood;
import dev.triptych.spark.worker.Worker;
import org.jspecify.annotations.Nullable;

/**
 * Drives one node through the epochs of a segment, looks at the clock and keeps snapshots. Used by
 * one thread at a time, but for what says otherwise.
 */
abstract class NodeWorker {
  final Segment segment;
  final SegmentEnd end;
  final int number;
  final LocalGradient gradientOf;
  final NodeTally tally;
  final SnapshotSchedule<NodeSnapshot> snapshots;
  private @Nullable Complaint complaint;
  private boolean stateLost;

  NodeWorker(Segment segment, SegmentEnd end, Worker worker) {
    this.segment = segment;
    this.end = end;
    this.number = worker.index();
    this.gradientOf = new LocalGradient(segment.run(), worker);
    this.tally = new NodeTally(number);
    this.snapshots = segment.snapshots().schedule();
  }

  /** Loads the starting state. If it is lost, returns a placeholder for a neighbor's weights. */
  final NodeState loadState() {
    NodeState state = segment.findState(number);
    stateLost = state == null;
    return state != null
        ? state
        : new NodeState(
            number, segment.objective().model().numParameters(), segment.run().optimizer());
  }

  /** Returns true if the starting state was lost and no neighbor has replaced it yet. */
  final boolean lacksState() {
    return stateLost && round() == Epoch.NO_ROUND;
  }

  /** What a node does in an epoch, until all is done or its transport is halted. */
  interface EpochWork {
    void run() throws InterruptedException;
  }

  /** Updates done, or {@link Epoch#NO_ROUND} before its weights belong to the run. */
  abstract long round();

  /** The last round whose message was sent, or steps done; for any thread. */
  abstract long sentRound();

  /** Can be reached by others from now on; what is returned is run when all members can. */
  abstract EpochWork open(Epoch epoch, NodeTransport transport, Neighbourhood neighbourhood);

  /** Runs what {@link #open} has returned. */
  final void run(EpochWork work, NodeTransport transport) throws InterruptedException {
    tally.begin();
    complaint = null;
    try {
      work.run();
    } catch (NeighbourTimeoutException e) {
      complaint = e.complaint();
      transport.halt(); // the task's other nodes need not wait either
    }
    tally.now(Activity.WAITING);
  }

  /** All members have ended the epoch, and nobody can be reached any more. */
  void close() {}

  /** Who was waited for in vain in the last epoch, or null. */
  final @Nullable Complaint complaint() {
    return complaint;
  }

  /** Whether some node saw divergence, as far as this one knows. */
  final boolean hasDiverged() {
    return tally.divergedAt != null;
  }

  /**
   * Keeps the last snapshot, if it is not there yet. A segment that ends early has none.
   *
   * @param finished whether all members have done all updates
   * @return what the node is now
   */
  abstract NodeState end(boolean finished);

  /** Adds what the node did in the segment. */
  final void addTo(SegmentResult result, boolean finished) {
    boolean tookPart = round() != Epoch.NO_ROUND;
    if (tookPart) {
      NodeState state = end(finished);
      result.finishers.add(number);
      if (segment.returnsStates() || end.isEarly()) {
        result.states.put(number, state);
      }
    }
    if (stateLost) {
      result.lostStates.add(number);
    }
    tally.end(gradientOf.seconds());
    result.nodes.put(number, tally);
    result.add(snapshots.kept(), segment.snapshots());
  }
}
