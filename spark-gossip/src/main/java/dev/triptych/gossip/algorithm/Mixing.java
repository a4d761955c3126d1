package dev.triptych.gossip.algorithm;

import java.util.Arrays;

/** The weighted sum at the heart of a round. */
public final class Mixing {
  // Values that stay in a core's first cache while all messages are added to them.
  private static final int BLOCK = 2048;

  private Mixing() {}

  /**
   * Σ_k weights[k] · messages[k], added in this order, so that the result repeats bit for bit.
   *
   * @param weights w_ij in ascending order of j, at least one
   * @param messages the messages of the same nodes, all of one length; read only
   * @return a new vector
   */
  public static double[] mix(double[] weights, Message[] messages) {
    double[] sum = new double[messages[0].length()];
    if (sum.length > BLOCK && Arrays.stream(messages).allMatch(DenseMessage.class::isInstance)) {
      addDense(weights, messages, 0, sum);
    } else {
      for (int k = 0; k < weights.length; k++) {
        messages[k].addTo(weights[k], sum);
      }
    }
    return sum;
  }

  /** Adds Σ_k weights[k] · messages[k][offset + p] to each sum[p]. All messages must be dense. */
  static void addDense(double[] weights, Message[] messages, int offset, double[] sum) {
    for (int begin = 0; begin < sum.length; begin += BLOCK) {
      int end = Math.min(sum.length, begin + BLOCK);
      for (int k = 0; k < weights.length; k++) {
        ((DenseMessage) messages[k]).addTo(weights[k], offset, sum, begin, end);
      }
    }
  }
}
