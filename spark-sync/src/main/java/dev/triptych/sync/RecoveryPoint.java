package dev.triptych.sync;

import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.TracePoint;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * Everything that a synchronous run needs to continue after an update, with any aggregation.
 *
 * @param trace the points up to that update
 * @param vectors the weights, followed by the algorithm's own state
 */
public record RecoveryPoint(Progress progress, List<TracePoint> trace, List<double[]> vectors) {
  private static final String FORMAT = "sync 1";
  private static final int MAX_VECTORS = 5;

  /** Local SGD keeps the weights and two optimizer vectors in one array. */
  private static final int MAX_LENGTH_FACTOR = 3;

  double[] weights() {
    return vectors.get(0);
  }

  public byte[] encode() {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try {
      StateWriter out = new StateWriter(bytes).putString(FORMAT);
      put(progress, out).putInt(trace.size());
      for (TracePoint point : trace) {
        put(point.progress(), out)
            .putDouble(point.objective())
            .putDouble(Objects.requireNonNullElse(point.testMetric(), Double.NaN));
      }
      out.putInt(vectors.size());
      for (double[] vector : vectors) {
        out.putVector(vector);
      }
      out.finish();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return bytes.toByteArray();
  }

  /**
   * Reads what {@link #encode} wrote for a model of this size.
   *
   * @throws UncheckedIOException if the bytes are anything else
   */
  public static RecoveryPoint decode(byte[] bytes, int numParameters) {
    try {
      StateReader in = new StateReader(new ByteArrayInputStream(bytes));
      if (!in.readString(FORMAT.length()).equals(FORMAT)) {
        throw new DamagedStateException("expected the format " + FORMAT);
      }
      Progress progress = readProgress(in);
      List<TracePoint> trace = new ArrayList<>();
      for (int left = in.readCount(bytes.length); left > 0; left--) {
        Progress at = readProgress(in);
        double objective = in.readDouble();
        double metric = in.readDouble();
        trace.add(new TracePoint(at, objective, Double.isNaN(metric) ? null : metric));
      }
      int maxLength = (int) Math.min(Integer.MAX_VALUE, (long) MAX_LENGTH_FACTOR * numParameters);
      List<double[]> vectors = new ArrayList<>();
      for (int left = in.readCount(MAX_VECTORS); left > 0; left--) {
        vectors.add(in.readVector(maxLength));
      }
      in.finish();
      if (vectors.isEmpty() || vectors.get(0).length != numParameters) {
        throw new DamagedStateException("expected " + numParameters + " weights");
      }
      return new RecoveryPoint(progress, trace, vectors);
    } catch (IOException e) {
      throw new UncheckedIOException(e.getMessage(), e);
    }
  }

  private static StateWriter put(Progress progress, StateWriter out) throws IOException {
    return out.putLong(progress.updates())
        .putDouble(progress.seconds())
        .putDouble(progress.epochs())
        .putLong(progress.bytes());
  }

  private static Progress readProgress(StateReader in) throws IOException {
    return new Progress(in.readLong(), in.readDouble(), in.readDouble(), in.readLong());
  }
}
