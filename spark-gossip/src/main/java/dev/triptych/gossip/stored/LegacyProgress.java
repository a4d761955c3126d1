package dev.triptych.gossip.stored;

import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.TracePoint;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The last part of a checkpoint in state format 2, which also holds the nodes' counters.
 *
 * @param batches by node, like the seconds
 * @param bytesSent by all nodes together, like those received
 */
@SuppressWarnings("ArrayRecordComponent")
public record LegacyProgress(
    long round,
    double seconds,
    long[] batches,
    double[] computeSeconds,
    double[] waitSeconds,
    long bytesSent,
    long bytesReceived,
    List<TracePoint> trace) {

  public static LegacyProgress read(StateReader in, int numNodes) throws IOException {
    LegacyProgress stored =
        new LegacyProgress(
            in.readLong(),
            in.readDouble(),
            in.readLongs(numNodes),
            in.readVector(numNodes),
            in.readVector(numNodes),
            in.readLong(),
            in.readLong(),
            new ArrayList<>());
    if (IntStream.of(stored.batches.length, stored.computeSeconds.length, stored.waitSeconds.length)
        .anyMatch(length -> length != numNodes)) {
      throw new DamagedStateException("expected the counters of " + numNodes + " nodes");
    }
    for (int left = in.readInt(); left > 0; left--) {
      stored.trace.add(readPoint(in, numNodes));
    }
    return stored;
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
