package dev.triptych.gossip.train;

import static dev.triptych.gossip.train.EarlyEnd.NONE;

import dev.triptych.spark.rdd.BlockStore;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.spark.SparkEnv;

/**
 * Tells a task's nodes where their segment ends, which {@link EarlyEnd} may bring forward.
 * Thread-safe.
 */
final class SegmentEnd {
  private final Segment segment;
  private final List<Integer> nodes;
  private final String executor = SparkEnv.get().executorId();
  private long latestBegun;
  private long proposal = NONE;
  private long decided = NONE;
  private boolean isLeaving;

  SegmentEnd(Segment segment, int[] nodes) {
    this.segment = segment;
    this.nodes = IntStream.of(nodes).boxed().toList();
    this.latestBegun = segment.first();
  }

  synchronized EarlyEnd.Poll poll() {
    return new EarlyEnd.Poll(executor, nodes, proposal);
  }

  synchronized void hear(EarlyEnd.Reply reply) {
    isLeaving |= reply.isLeaving();
    if (reply.end() != NONE) {
      decided = reply.end();
      notifyAll();
    } else if (reply.wantsProposal() && proposal == NONE) {
      proposal = latestBegun + 1;
    }
  }

  /** Returns true if a round belongs to the segment. Waits while that is undecided. */
  synchronized boolean mayBegin(long round) throws InterruptedException {
    long deadline = System.nanoTime() + segment.run().maxWait().toNanos();
    while (decided == NONE && proposal != NONE && round >= proposal && round < segment.end()) {
      long left = deadline - System.nanoTime();
      if (left <= 0) {
        throw new IllegalStateException(
            "timed out in round " + round + " waiting for the driver to end the segment");
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    latestBegun = Math.max(latestBegun, round);
    return round < update();
  }

  /** Returns the update at which the segment ends, as far as this task knows. */
  synchronized long update() {
    return decided == NONE ? segment.end() : decided;
  }

  boolean isEarly() {
    return update() < segment.end();
  }

  /** Returns where this task leaves large results: never on an executor that is about to exit. */
  synchronized BlockStore output() {
    return isLeaving ? segment.output().onDriver() : segment.output();
  }
}
