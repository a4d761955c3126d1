package dev.triptych.sync;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.Progress;
import dev.triptych.core.training.TracePoint;
import dev.triptych.testing.FuzzTarget;
import java.io.UncheckedIOException;
import java.util.List;

/** The checkpoint of a synchronous run with three weights. */
class RecoveryPointFuzzTest extends FuzzTarget {
  private static final double[] WEIGHTS = {1, -2, 3};

  @Override
  protected List<byte[]> seeds() {
    Progress progress = new Progress(4, 0.5, 1, 96);
    List<TracePoint> trace = List.of(new TracePoint(progress, 0.25, 0.9));
    return List.of(new RecoveryPoint(progress, trace, List.of(WEIGHTS, new double[3])).encode());
  }

  @Override
  protected boolean accepts(byte[] input) {
    RecoveryPoint point;
    try {
      point = RecoveryPoint.decode(withStateChecksum(input), WEIGHTS.length);
    } catch (UncheckedIOException e) {
      return false;
    }
    assertThat(point.weights()).hasSameSizeAs(WEIGHTS);
    byte[] written = point.encode();
    assertThat(RecoveryPoint.decode(written, WEIGHTS.length).encode()).isEqualTo(written);
    return true;
  }
}
