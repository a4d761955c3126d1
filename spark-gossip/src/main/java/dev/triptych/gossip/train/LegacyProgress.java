package dev.triptych.gossip.train;

import dev.triptych.core.state.DamagedStateException;
import dev.triptych.core.state.StateReader;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.TracePoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Reads the last part of a checkpoint in state format 2, which also holds the nodes' tallies. */
final class LegacyProgress {
  private LegacyProgress() {}

  /** Returns the run's progress and fills in the tallies. */
  static RunCheckpoints.Progress read(StateReader in, List<NodeTally> tallies) throws IOException {
    long round = in.readLong();
    double seconds = in.readDouble();
    long[] batches = in.readLongs(tallies.size());
    double[] computeSeconds = in.readVector(tallies.size());
    double[] waitSeconds = in.readVector(tallies.size());
    if (IntStream.of(batches.length, computeSeconds.length, waitSeconds.length)
        .anyMatch(length -> length != tallies.size())) {
      throw new DamagedStateException("expected the counters of " + tallies.size() + " nodes");
    }
    for (NodeTally tally : tallies) {
      tally.batches = batches[tally.node];
      tally.computeSeconds = computeSeconds[tally.node];
      tally.waitSeconds = waitSeconds[tally.node];
    }
    // Traffic was stored, and is reported, only as a sum over all nodes.
    tallies.get(0).bytesSent = in.readLong();
    tallies.get(0).bytesReceived = in.readLong();
    List<TracePoint> trace = new ArrayList<>();
    for (int left = in.readInt(); left > 0; left--) {
      trace.add(readPoint(in, tallies.size()));
    }
    return new RunCheckpoints.Progress(round, seconds, trace);
  }

  private static TracePoint readPoint(StateReader in, int numNodes) throws IOException {
    double seconds = in.readDouble();
    double epochs = in.readDouble();
    long updates = in.readLong();
    double objective = in.readDouble();
    Progress progress = new Progress(updates, seconds, epochs, in.readLong());
    Double testMetric = readOptional(in);
    Double consensusDistance = readOptional(in);
    List<Double> nodeObjectives = Arrays.stream(in.readVector(numNodes)).boxed().toList();
    return new TracePoint(progress, objective, testMetric, consensusDistance, null, nodeObjectives);
  }

  private static @Nullable Double readOptional(StateReader in) throws IOException {
    boolean present = in.readBoolean();
    double value = in.readDouble();
    return present ? value : null;
  }
}
