package dev.triptych.gossip.train;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.TracePoint;
import dev.triptych.testing.FuzzTarget;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.stream.IntStream;

/** The last part of a gossip checkpoint of three nodes. One saved input is in state format 2. */
class ProgressFuzzTest extends FuzzTarget {
  @Override
  protected List<byte[]> seeds() throws IOException {
    TracePoint point =
        new TracePoint(new Progress(4, 0.5, 1, 96), 0.25, 0.9, 0.1, null, List.of(1.0, 2.0, 3.0));
    return List.of(write(new CheckpointFormat.Progress(4, 0.5, List.of(point))));
  }

  @Override
  protected boolean accepts(byte[] input) throws IOException {
    CheckpointFormat.Progress progress;
    try {
      progress = read(withStateChecksum(input));
    } catch (DamagedStateException | IllegalArgumentException e) {
      return false;
    }
    assertThat(read(write(progress))).isEqualTo(progress);
    return true;
  }

  private static CheckpointFormat.Progress read(byte[] bytes) throws IOException {
    List<NodeTally> tallies = IntStream.range(0, 3).mapToObj(NodeTally::new).toList();
    return CheckpointFormat.readProgress(new ByteArrayInputStream(bytes), tallies);
  }

  private static byte[] write(CheckpointFormat.Progress progress) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    CheckpointFormat.writeProgress(progress, bytes);
    return bytes.toByteArray();
  }
}
