package dev.triptych.gossip.train;

import dev.triptych.core.state.StateReader;
import dev.triptych.core.state.StateWriter;
import dev.triptych.core.timeline.Activity;
import dev.triptych.core.timeline.SpanRecorder;
import dev.triptych.core.training.StalenessHistogram;
import dev.triptych.core.training.TrainingRun.WorkerActivity;
import java.io.IOException;
import java.io.Serializable;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * What one node has done: its thread counts during a segment, the driver adds up the segments. A
 * plain class with open fields: Spark's Kryo serializer cannot read records.
 */
final class NodeTally implements Serializable {
  private static final long serialVersionUID = 1L;

  final int node;
  final SpanRecorder recorder = new SpanRecorder();
  long batches;
  double computeSeconds;
  double waitSeconds;
  long bytesSent;
  long bytesReceived;
  // The earliest update at which divergence was seen, if it was.
  @Nullable Long divergedAt;
  // On the segment's clock, whose zero is when the node began.
  double seconds;
  // The round from which on its weights belong to the run; never if it did not take part.
  long since = Long.MAX_VALUE;
  // Of pairs only: averages that it started and that were done, how many others changed the weights
  // between a gradient and its step, whom it missed at some time, and whether Spark started it
  // anew.
  long averages;
  final StalenessHistogram staleness = new StalenessHistogram();
  final TreeSet<Integer> missed = new TreeSet<>();
  boolean rejoined;
  private volatile long startNanos;

  NodeTally(int node) {
    this.node = node;
  }

  /** The node computes from now on; the clock begins with that unless it runs already. */
  void begin() {
    startNanos = startNanos == 0 ? System.nanoTime() : startNanos;
    now(Activity.COMPUTING);
  }

  /** On the segment's clock; 0 before it begins. For any thread. */
  long elapsedNanos() {
    return startNanos == 0 ? 0 : System.nanoTime() - startNanos;
  }

  /** The node does something else from now on. */
  void now(Activity activity) {
    long elapsed = elapsedNanos();
    recorder.to(activity, elapsed);
    seconds = elapsed / 1e9;
  }

  /** The segment is over for the node. */
  void end(double secondsInGradients) {
    recorder.end(Math.round(seconds * 1e9));
    computeSeconds = secondsInGradients;
    waitSeconds = recorder.total(Activity.WAITING) / 1e9;
  }

  /**
   * Adds what the node did in a segment.
   *
   * @param secondsBefore on the training clock when the segment began
   */
  void add(NodeTally segment, double secondsBefore) {
    recorder.append(segment.recorder, Math.round(secondsBefore * 1e9));
    batches += segment.batches;
    computeSeconds += segment.computeSeconds;
    waitSeconds += segment.waitSeconds;
    bytesSent += segment.bytesSent;
    bytesReceived += segment.bytesReceived;
    divergedAt = divergedAt == null ? segment.divergedAt : divergedAt;
    averages += segment.averages;
    staleness.addAll(segment.staleness);
    missed.addAll(segment.missed);
    rejoined |= segment.rejoined;
  }

  /** Returns a copy with only the counters that a checkpoint saves. */
  NodeTally savedCounters() {
    NodeTally copy = new NodeTally(node);
    copy.batches = batches;
    copy.computeSeconds = computeSeconds;
    copy.waitSeconds = waitSeconds;
    copy.bytesSent = bytesSent;
    copy.bytesReceived = bytesReceived;
    return copy;
  }

  WorkerActivity activity() {
    return new WorkerActivity(node, batches, computeSeconds, waitSeconds);
  }

  void writeTo(StateWriter out) throws IOException {
    out.putLong(batches).putDouble(computeSeconds).putDouble(waitSeconds);
    out.putLong(bytesSent).putLong(bytesReceived);
  }

  /** Takes over what {@link #writeTo} has written. */
  void read(StateReader in) throws IOException {
    batches = in.readLong();
    computeSeconds = in.readDouble();
    waitSeconds = in.readDouble();
    bytesSent = in.readLong();
    bytesReceived = in.readLong();
  }
}
