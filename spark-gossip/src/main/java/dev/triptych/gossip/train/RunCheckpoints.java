package dev.triptych.gossip.train;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.message.RecordCodec;
import dev.triptych.core.model.Objective;
import dev.triptych.core.state.StateReader;
import dev.triptych.core.state.StateWriter;
import dev.triptych.core.training.TracePoint;
import dev.triptych.gossip.stored.LegacyProgress;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Fingerprint;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.files.HadoopConf;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A run between two rounds as files: one part per node with all that the node remembers and has
 * done, and a last one with the run's {@link Progress}.
 *
 * @param tallies by node
 */
record RunCheckpoints(
    CheckpointDirectory directory,
    Map<String, String> fingerprint,
    NodeParts parts,
    RunStates states,
    List<NodeTally> tallies) {
  private static final RecordCodec<Progress> CODEC =
      RecordCodec.of(
          Progress.class,
          Map.of(
              TracePoint.class,
              RecordCodec.of(StoredPoint.class).as(StoredPoint::of, StoredPoint::point)));
  private static final int MAX_PROGRESS_BYTES = 1 << 30;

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

  /**
   * The checkpoints of runs by this algorithm; other modes and algorithms have their own.
   *
   * @param option that names the path
   */
  static RunCheckpoints at(
      Setting option,
      String path,
      TrainingData data,
      GossipSettings settings,
      NodeParts parts,
      RunStates states,
      List<NodeTally> tallies) {
    Objective objective = parts.format().objective();
    Map<String, String> fingerprint = Fingerprint.of(objective, data, settings.run());
    fingerprint.putAll(settings.graphInWords());
    fingerprint.put("mixing-checksum", settings.graph().mixing().checksum());
    String folder = GossipSettings.checkpointFolder(path, settings.algorithm());
    return new RunCheckpoints(
        CheckpointDirectory.at(option, folder, "part", HadoopConf.of(data.blocks().context())),
        option == Setting.RESUME
            ? fingerprint
            : Objects.requireNonNull(settings.checkpoints()).manifest(fingerprint),
        parts,
        states,
        tallies);
  }

  /** Writes all of it, or nothing; returns whether it was written. */
  boolean write(Progress progress) {
    return directory.write(
        progress.round(),
        fingerprint,
        tallies.size() + 1,
        (part, to) -> writePart(part, progress, to),
        parts.areOnDriver() ? null : shared -> parts.write(shared, states.handles(), tallies));
  }

  private void writePart(int part, Progress progress, OutputStream to) throws IOException {
    if (part < tallies.size()) {
      parts.format().write(states.handles().get(part), tallies.get(part), to);
    } else {
      writeProgress(progress, to);
    }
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
    StateReader in = new StateReader(from);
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

  /**
   * Reads the newest into the states and tallies of a run that has not begun.
   *
   * @throws InvalidInputException in one line, if there is none, or it is damaged
   */
  Progress read() {
    CheckpointDirectory.Saved saved = directory.newest(fingerprint);
    try {
      Map<Integer, StateHandle> restored = parts.read(saved, states.newStore(), tallies);
      try (InputStream in = new BufferedInputStream(saved.open(tallies.size()))) {
        Progress progress = readProgress(in, tallies);
        states.advance(restored, node -> progress.round());
        return progress;
      }
    } catch (IOException | IllegalArgumentException e) {
      throw saved.unreadable(e);
    }
  }
}
