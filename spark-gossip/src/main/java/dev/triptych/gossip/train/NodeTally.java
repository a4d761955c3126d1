package dev.triptych.gossip.train;

import dev.triptych.core.training.SpanRecorder;
import dev.triptych.core.training.StalenessHistogram;
import dev.triptych.core.training.TrainingRun.WorkerActivity;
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

  NodeTally(int node) {
    this.node = node;
  }

  /** Returns true if the node has had weights that belong to the run. */
  boolean tookPart() {
    return since != Long.MAX_VALUE;
  }

  /**
   * Adds what the node did in a segment.
   *
   * @param secondsBefore on the training clock when the segment began
   */
  void add(NodeTally segment, double secondsBefore) {
    recorder.append(segment.recorder, Math.round(secondsBefore * 1e9));
    addCounters(segment);
    divergedAt = divergedAt == null ? segment.divergedAt : divergedAt;
    averages += segment.averages;
    staleness.addAll(segment.staleness);
    missed.addAll(segment.missed);
    rejoined |= segment.rejoined;
  }

  /** Returns a copy with only the counters that a checkpoint saves. */
  NodeTally savedCounters() {
    NodeTally copy = new NodeTally(node);
    copy.addCounters(this);
    return copy;
  }

  private void addCounters(NodeTally other) {
    batches += other.batches;
    computeSeconds += other.computeSeconds;
    waitSeconds += other.waitSeconds;
    bytesSent += other.bytesSent;
    bytesReceived += other.bytesReceived;
  }

  WorkerActivity activity() {
    return new WorkerActivity(node, batches, computeSeconds, waitSeconds);
  }
}
