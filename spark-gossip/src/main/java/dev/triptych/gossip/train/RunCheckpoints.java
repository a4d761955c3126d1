package dev.triptych.gossip.train;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.message.RecordCodec;
import dev.triptych.core.model.Objective;
import dev.triptych.core.state.StateReader;
import dev.triptych.core.state.StateWriter;
import dev.triptych.core.training.TracePoint;
import dev.triptych.gossip.algorithm.NodeState;
import dev.triptych.spark.checkpoint.CheckpointDirectory;
import dev.triptych.spark.checkpoint.Fingerprint;
import dev.triptych.spark.data.TrainingData;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;

/**
 * A run between two rounds as files: one part per node with all that the node remembers and has
 * done, and a last one with the run's {@link Progress}.
 *
 * @param states by node
 * @param tallies by node
 */
record RunCheckpoints(
    CheckpointDirectory directory,
    Map<String, String> fingerprint,
    NodeState[] states,
    List<NodeTally> tallies) {
  private static final RecordCodec<Progress> CODEC = RecordCodec.of(Progress.class);
  private static final int MAX_PROGRESS_BYTES = 1 << 30;

  /**
   * How far a run is.
   *
   * @param round rounds done
   * @param seconds on the training clock
   * @param trace evaluated so far
   */
  record Progress(long round, double seconds, List<TracePoint> trace) {}

  /**
   * The checkpoints of runs by this algorithm; other modes and algorithms have their own.
   *
   * @param option that names the path
   */
  static RunCheckpoints at(
      String option,
      String path,
      Objective objective,
      TrainingData data,
      GossipSettings settings,
      NodeState[] states,
      List<NodeTally> tallies) {
    Map<String, String> fingerprint = Fingerprint.of(objective, data, settings.run());
    fingerprint.putAll(settings.graphInWords());
    fingerprint.put("mixing-checksum", settings.graph().mixing().checksum());
    String folder = GossipSettings.checkpointFolder(path, settings.algorithm());
    return new RunCheckpoints(
        CheckpointDirectory.at(
            option, folder, "part", data.blocks().context().hadoopConfiguration()),
        fingerprint,
        states,
        tallies);
  }

  /** Writes all of it, or nothing; returns whether it was written. */
  boolean write(Progress progress) {
    try {
      return directory.write(
          progress.round(),
          fingerprint,
          states.length + 1,
          (part, to) -> writePart(part, progress, to));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while a checkpoint was written", e);
    }
  }

  private void writePart(int part, Progress progress, OutputStream to) throws IOException {
    OutputStream buffered = new BufferedOutputStream(to);
    StateWriter out = new StateWriter(buffered);
    if (part < states.length) {
      states[part].writeTo(out);
      tallies.get(part).writeTo(out);
    } else {
      out.putBytes(CODEC.encode(progress).array());
    }
    out.finish();
    buffered.flush();
  }

  /**
   * Reads the newest into the states and tallies of a run that has not begun.
   *
   * @throws InvalidInputException in one line, if there is none, or it is damaged
   */
  Progress read() {
    CheckpointDirectory.Saved saved = directory.newest(fingerprint);
    try {
      for (int node = 0; node < states.length; node++) {
        try (InputStream in = new BufferedInputStream(saved.open(node))) {
          StateReader state = new StateReader(in);
          states[node] = NodeState.read(node, states[node], state);
          if (!state.isLegacy()) {
            tallies.get(node).read(state);
          }
          state.finish();
        }
      }
      try (InputStream in = new BufferedInputStream(saved.open(states.length))) {
        StateReader state = new StateReader(in);
        Progress progress =
            state.isLegacy()
                ? LegacyProgress.read(state, tallies)
                : CODEC.decode(ByteBuffer.wrap(state.readBytes(MAX_PROGRESS_BYTES)));
        state.finish();
        return progress;
      }
    } catch (IOException | IllegalArgumentException e) {
      throw new InvalidInputException("--resume: " + saved + ": " + e.getMessage(), e);
    }
  }
}
