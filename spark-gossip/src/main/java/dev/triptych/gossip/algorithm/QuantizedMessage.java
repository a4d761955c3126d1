package dev.triptych.gossip.algorithm;

/** Components as whole multiples, −127 to 127, of one step: one byte each, and the step. */
record QuantizedMessage(double step, byte[] multiples) implements Message {
  private static final int LEVELS = 127;

  /**
   * Rounds to the nearest multiple of max|v|/127. No component moves further than to zero, so the
   * rest is always smaller than the vector.
   */
  static QuantizedMessage of(double[] vector) {
    double largest = 0;
    for (double v : vector) {
      largest = Math.max(largest, Math.abs(v));
    }
    double step = largest / LEVELS;
    byte[] multiples = new byte[vector.length];
    for (int p = 0; step > 0 && p < multiples.length; p++) {
      multiples[p] = (byte) Math.rint(vector[p] / step);
    }
    return new QuantizedMessage(step, multiples);
  }

  @Override
  public int length() {
    return multiples.length;
  }

  @Override
  public long payloadBytes() {
    return Double.BYTES + multiples.length;
  }

  @Override
  public void addTo(double weight, double[] sum) {
    double scaled = weight * step;
    for (int p = 0; p < sum.length; p++) {
      sum[p] += scaled * multiples[p];
    }
  }
}
