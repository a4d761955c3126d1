package dev.triptych.gossip.train;

import static dev.triptych.gossip.train.EarlyEnd.NONE;

import dev.triptych.gossip.exchange.Ticker;
import dev.triptych.spark.rdd.BlockStore;
import dev.triptych.spark.rdd.Decommissioning;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.TransportException.ConnectionLostException;
import dev.triptych.spark.worker.TaskWait;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkEnv;
import org.jspecify.annotations.Nullable;

/**
 * Tells a task's nodes where their segment ends, which {@link EarlyEnd} may bring forward. It asks
 * the driver only if decommissioning is enabled. Thread-safe.
 */
final class SegmentEnd implements AutoCloseable {
  private static final long POLL_MILLIS = 200;

  private final Segment segment;
  private final DeskAddress driver;
  private final Endpoint endpoint;
  private final List<Integer> nodes;
  private final boolean polls = Decommissioning.isEnabled(SparkEnv.get().conf());
  private @Nullable Ticker ticker;
  private long latestBegun;
  private long proposal = NONE;
  private long decided = NONE;
  private boolean isLeaving;

  SegmentEnd(Segment segment, DeskAddress driver, Endpoint endpoint, List<Integer> nodes) {
    this.segment = segment;
    this.driver = driver;
    this.endpoint = endpoint;
    this.nodes = nodes;
    this.latestBegun = segment.first();
  }

  /** Starts polling. A retried task has to know the end before its nodes begin a round. */
  void watch() throws InterruptedException {
    if (polls) {
      poll();
      ticker = new Ticker("triptych-gossip-end", POLL_MILLIS, this::pollUnlessCancelled);
    }
  }

  /** Brings this up to date with the driver. */
  void poll() throws InterruptedException {
    if (!polls) {
      return;
    }
    EarlyEnd.Poll poll;
    synchronized (this) {
      poll = new EarlyEnd.Poll(SparkEnv.get().executorId(), nodes, proposal);
    }
    EarlyEnd.Reply reply =
        TaskWait.forValue(driver.ask(endpoint, "the segment's end", poll, segment.run().maxWait()));
    synchronized (this) {
      isLeaving |= reply.isLeaving();
      if (reply.end() != NONE) {
        decided = reply.end();
        notifyAll();
      } else if (reply.wantsProposal() && proposal == NONE) {
        proposal = latestBegun + 1;
      }
    }
  }

  private void pollUnlessCancelled() throws InterruptedException {
    try {
      poll();
    } catch (ConnectionLostException e) {
      // The driver closes its desk when a run is cancelled. Any other loss fails the last poll.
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

  @Override
  public void close() {
    if (ticker != null) {
      ticker.close();
    }
  }
}
