package dev.triptych.gossip.algorithm;

import dev.triptych.core.Arguments;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.spark.transport.Values;

/** All components of a vector, 8 bytes each, or 4 where it was rounded to single precision. */
public record DenseMessage(Values vector) implements Message {
  public DenseMessage {
    Arguments.check(
        vector instanceof Values.Doubles || vector instanceof Values.Floats,
        "a dense message must hold doubles or floats");
  }

  /** A message of these values, which it takes over. */
  public static DenseMessage of(double[] values) {
    return new DenseMessage(new Values.Doubles(values));
  }

  @Override
  public int length() {
    return vector.length();
  }

  @Override
  public long payloadBytes() {
    return (long) vector.length() * vector.valueBytes();
  }

  @Override
  public void addTo(double weight, double[] sum) {
    addTo(weight, 0, sum, 0, sum.length);
  }

  /** Adds weight · this[offset + p] to sum[p] for p in [begin, end). */
  void addTo(double weight, int offset, double[] sum, int begin, int end) {
    if (vector instanceof Values.Doubles doubles) {
      Kernels.axpy(weight, doubles.values(), offset + begin, sum, begin, end - begin);
    } else {
      float[] values = ((Values.Floats) vector).values();
      for (int p = begin; p < end; p++) {
        sum[p] += weight * values[offset + p];
      }
    }
  }

  @Override
  public double[] values() {
    return vector instanceof Values.Doubles doubles ? doubles.values() : Message.super.values();
  }
}
