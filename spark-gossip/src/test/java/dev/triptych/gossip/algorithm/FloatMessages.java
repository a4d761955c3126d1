package dev.triptych.gossip.algorithm;

import dev.triptych.spark.transport.Values;

/** Builds dense messages in single precision. */
public final class FloatMessages {
  private FloatMessages() {}

  public static DenseMessage rounded(double[] values) {
    float[] floats = new float[values.length];
    for (int p = 0; p < floats.length; p++) {
      floats[p] = (float) values[p];
    }
    return new DenseMessage(new Values.Floats(floats));
  }
}
