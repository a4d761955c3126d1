package dev.triptych.gossip.algorithm;

import dev.triptych.spark.transport.Values;

/** Builds rounded and compressed messages. */
public final class LossyMessages {
  private LossyMessages() {}

  public static DenseMessage rounded(double[] values) {
    float[] floats = new float[values.length];
    for (int p = 0; p < floats.length; p++) {
      floats[p] = (float) values[p];
    }
    return new DenseMessage(new Values.Floats(floats));
  }

  public static Message compressed(String compression, double... values) {
    return Compressor.byName(compression).compress(values, 0);
  }
}
