package dev.triptych.gossip.algorithm;

import static dev.triptych.core.Arguments.check;

import java.util.SplittableRandom;
import org.apache.commons.math3.util.KthSelector;

/**
 * Some components of a vector, 12 bytes each; the others are zero.
 *
 * @param length of the whole vector
 * @param indices ascending, each below {@code length}
 * @param kept the components at these indices
 */
record SparseMessage(int length, int[] indices, double[] kept) implements Message {
  SparseMessage {
    check(
        length >= 0 && indices.length == kept.length,
        "%d indices and %d values of %d",
        indices.length,
        kept.length,
        length);
    for (int k = 0; k < indices.length; k++) {
      if (indices[k] <= (k == 0 ? -1 : indices[k - 1]) || indices[k] >= length) {
        throw new IllegalArgumentException("index " + indices[k] + " must ascend below " + length);
      }
    }
  }

  /** The {@code count} components of largest modulus, at equal modulus the earlier ones. */
  static SparseMessage largest(double[] vector, int count) {
    double[] moduli = new double[vector.length];
    for (int p = 0; p < moduli.length; p++) {
      moduli[p] = Math.abs(vector[p]);
    }
    double threshold =
        count == 0
            ? Double.POSITIVE_INFINITY
            : new KthSelector().select(moduli, null, moduli.length - count);
    int ties = count;
    for (double v : vector) {
      ties -= Math.abs(v) > threshold ? 1 : 0;
    }
    int[] indices = new int[count];
    int taken = 0;
    for (int p = 0; p < vector.length; p++) {
      double modulus = Math.abs(vector[p]);
      if (modulus > threshold || (modulus == threshold && ties-- > 0)) {
        indices[taken++] = p;
      }
    }
    return at(indices, vector);
  }

  /**
   * {@code count} components drawn without replacement, not rescaled, by selection sampling (Knuth,
   * TAOCP 2, 3.4.2, algorithm S).
   */
  static SparseMessage drawn(double[] vector, int count, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    int[] indices = new int[count];
    int taken = 0;
    for (int p = 0; taken < count; p++) {
      if ((vector.length - p) * random.nextDouble() < count - taken) {
        indices[taken++] = p;
      }
    }
    return at(indices, vector);
  }

  private static SparseMessage at(int[] indices, double[] vector) {
    double[] kept = new double[indices.length];
    for (int k = 0; k < kept.length; k++) {
      kept[k] = vector[indices[k]];
    }
    return new SparseMessage(vector.length, indices, kept);
  }

  @Override
  public long payloadBytes() {
    return (long) indices.length * (Integer.BYTES + Double.BYTES);
  }

  @Override
  public void addTo(double weight, double[] sum) {
    for (int k = 0; k < indices.length; k++) {
      sum[indices[k]] += weight * kept[k];
    }
  }
}
