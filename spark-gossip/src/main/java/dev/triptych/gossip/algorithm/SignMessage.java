package dev.triptych.gossip.algorithm;

/**
 * ±scale by component: one bit each, and the scale.
 *
 * @param negative bit p of word p/64 is set where component p is negative
 */
record SignMessage(int length, double scale, long[] negative) implements Message {
  /**
   * @throws IllegalArgumentException if there are not as many bits as components
   */
  SignMessage {
    if (length < 0 || negative.length != words(length)) {
      throw new IllegalArgumentException(
          length + " components and " + negative.length + " words of signs");
    }
  }

  /** (‖v‖₁/d) sign(v), where the sign of 0 is +; δ = ‖v‖₁²/(d‖v‖²) (Karimireddy et al. 2019). */
  static SignMessage of(double[] vector) {
    double norm = 0;
    long[] negative = new long[words(vector.length)];
    for (int p = 0; p < vector.length; p++) {
      norm += Math.abs(vector[p]);
      if (vector[p] < 0) {
        negative[p >> 6] |= 1L << p;
      }
    }
    return new SignMessage(vector.length, vector.length == 0 ? 0 : norm / vector.length, negative);
  }

  private static int words(int length) {
    return (int) ((length + 63L) / 64);
  }

  @Override
  public long payloadBytes() {
    return Double.BYTES + (long) negative.length * Long.BYTES;
  }

  @Override
  public void addTo(double weight, double[] sum) {
    double step = weight * scale;
    for (int p = 0; p < sum.length; p++) {
      sum[p] += (negative[p >> 6] >>> p & 1) == 0 ? step : -step;
    }
  }
}
