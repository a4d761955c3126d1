package dev.triptych.gossip.train;

import dev.triptych.core.codec.RecordCodec;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.training.TracePoint;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.gossip.stored.LegacyProgress;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.Serializable;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The parts of a checkpoint: one per node, with its state and then its counters, and a last one
 * with the run's {@link Progress}.
 */
record CheckpointFormat(int numParameters, Optimizer optimizer) implements Serializable {
  private static final int MAX_PROGRESS_BYTES = 1 << 30;
  private static final RecordCodec<Progress> CODEC =
      RecordCodec.of(
          Progress.class,
          Map.of(
              TracePoint.class,
              RecordCodec.of(StoredPoint.class).as(StoredPoint::of, StoredPoint::point)));

  /**
   * How far a run is.
   *
   * @param round rounds done
   * @param seconds on the training clock
   * @param trace evaluated so far
   */
  record Progress(long round, double seconds, List<TracePoint> trace) {}

  /** The stored format of a trace point. Validation results have their own checkpoints. */
  private record StoredPoint(
      dev.triptych.core.training.Progress progress,
      double objective,
      @Nullable Double testMetric,
      @Nullable Double consensusDistance,
      @Nullable Integer maxStaleness,
      List<Double> nodeObjectives) {
    static StoredPoint of(TracePoint p) {
      return new StoredPoint(
          p.progress(),
          p.objective(),
          p.testMetric(),
          p.consensusDistance(),
          p.maxStaleness(),
          p.nodeObjectives());
    }

    TracePoint point() {
      return new TracePoint(
          progress, objective, testMetric, consensusDistance, maxStaleness, nodeObjectives);
    }
  }

  void writeNode(RunStates.StateHandle handle, NodeTally tally, OutputStream to)
      throws IOException {
    NodeState state = handle.load(tally.node, optimizer);
    if (state == null) {
      throw new IOException("the state of node " + tally.node + " was lost with its executor");
    }
    OutputStream buffered = new BufferedOutputStream(to);
    StateWriter out = new StateWriter(buffered);
    state.writeTo(out);
    out.putLong(tally.batches).putDouble(tally.computeSeconds).putDouble(tally.waitSeconds);
    out.putLong(tally.bytesSent).putLong(tally.bytesReceived).finish();
    buffered.flush();
  }

  /** Returns the state of the tally's node and fills in the tally. */
  NodeState readNode(NodeTally tally, InputStream from) throws IOException {
    StateReader in = new StateReader(new BufferedInputStream(from));
    NodeState state = NodeState.read(tally.node, numParameters, optimizer, in);
    if (!in.isLegacy()) {
      tally.batches = in.readLong();
      tally.computeSeconds = in.readDouble();
      tally.waitSeconds = in.readDouble();
      tally.bytesSent = in.readLong();
      tally.bytesReceived = in.readLong();
    }
    in.finish();
    return state;
  }

  static void writeProgress(Progress progress, OutputStream to) throws IOException {
    OutputStream buffered = new BufferedOutputStream(to);
    StateWriter out = new StateWriter(buffered);
    out.putBytes(CODEC.encode(progress).array());
    out.finish();
    buffered.flush();
  }

  /** Reads the last part. In state format 2 it also fills in the tallies. */
  static Progress readProgress(InputStream from, List<NodeTally> tallies) throws IOException {
    StateReader in = new StateReader(new BufferedInputStream(from));
    Progress progress =
        in.isLegacy()
            ? restore(LegacyProgress.read(in, tallies.size()), tallies)
            : CODEC.decode(ByteBuffer.wrap(in.readBytes(MAX_PROGRESS_BYTES)));
    in.finish();
    return progress;
  }

  private static Progress restore(LegacyProgress stored, List<NodeTally> tallies) {
    for (NodeTally tally : tallies) {
      tally.batches = stored.batches()[tally.node];
      tally.computeSeconds = stored.computeSeconds()[tally.node];
      tally.waitSeconds = stored.waitSeconds()[tally.node];
    }
    // Traffic is reported only as a sum over all nodes.
    tallies.get(0).bytesSent = stored.bytesSent();
    tallies.get(0).bytesReceived = stored.bytesReceived();
    return new Progress(stored.round(), stored.seconds(), stored.trace());
  }
}
