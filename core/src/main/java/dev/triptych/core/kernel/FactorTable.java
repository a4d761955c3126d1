package dev.triptych.core.kernel;

import java.util.Arrays;

/**
 * A float32 copy of some features of a factorization machine, which takes an AdaGrad step for each
 * row: G ← G + g² and w ← w − αg/(√G + 1). A feature's factors and their sums G lie side by side,
 * so that a step touches few cache lines.
 *
 * <p>A row is the range from..to of two arrays, which hold the positions of its features in this
 * table, and their values. Not thread-safe, but threads may read changes at once.
 */
public final class FactorTable {
  /** Factors are padded with zeros to a multiple of this. */
  static final int BLOCK = 8;

  /** A large array usually begins a cache line, and so do its floats from this one on. */
  private static final int ALIGNED = 12;

  private final int numFactors;
  private final int numLinear;
  // A feature has its padded factors and then their sums.
  final int padded;
  float[] factors = new float[ALIGNED];
  // A feature has its linear weight and then its sum.
  float[] linear = {};
  // By factor, Σ_j x_j v_j of the latest row.
  final float[] rowSums;

  /** Creates a table without room. */
  public FactorTable(int numFactors, boolean hasLinear) {
    this.numFactors = numFactors;
    this.numLinear = hasLinear ? 1 : 0;
    this.padded = stride(numFactors) / 2 - 1;
    this.rowSums = new float[padded];
  }

  /** Returns the floats of one feature. */
  public static int stride(int numFactors) {
    return 2 * ((numFactors + BLOCK - 1) / BLOCK * BLOCK + 1);
  }

  /** Returns where a feature's factors begin. */
  int entry(int feature) {
    return ALIGNED + feature * 2 * padded;
  }

  /** Returns the features that it has room for. */
  public int capacity() {
    return linear.length / 2;
  }

  /** Makes room for so many features. */
  public void grow(int capacity) {
    factors =
        Arrays.copyOf(factors, Math.addExact(ALIGNED, Math.multiplyExact(capacity, 2 * padded)));
    linear = Arrays.copyOf(linear, 2 * capacity);
  }

  /**
   * Copies a feature from an array, which has its linear weight, if any, its factors, and then the
   * roots of their sums.
   *
   * @param scale multiplies the roots
   */
  public void set(int feature, float[] source, int at, double scale) {
    int width = numLinear + numFactors;
    if (numLinear > 0) {
      linear[2 * feature] = source[at];
      linear[2 * feature + 1] = squared(scale, source[at + width]);
    }
    int entry = entry(feature);
    for (int f = 0, j = at + numLinear; f < numFactors; f++, j++) {
      factors[entry + f] = source[j];
      factors[entry + padded + f] = squared(scale, source[j + width]);
    }
  }

  private static float squared(double scale, float root) {
    float scaled = (float) (scale * root);
    return scaled * scaled;
  }

  /**
   * Adds the change of a feature's weights and then of their sums since it was {@linkplain #set
   * set} from this source.
   */
  public void addChange(int feature, float[] source, int at, double scale, float[] change) {
    int width = numLinear + numFactors;
    if (numLinear > 0) {
      change[0] += linear[2 * feature] - source[at];
      change[width] += linear[2 * feature + 1] - squared(scale, source[at + width]);
    }
    int entry = entry(feature);
    for (int f = 0, p = numLinear; f < numFactors; f++, p++) {
      change[p] += factors[entry + f] - source[at + p];
      change[width + p] += factors[entry + padded + f] - squared(scale, source[at + width + p]);
    }
  }

  /**
   * Reads the first features of an array, so that their cache misses overlap. The result means
   * nothing.
   */
  public long touch(int[] features, int count) {
    long bits = 0;
    for (int k = 0; k < count; k++) {
      bits += Float.floatToRawIntBits(linear[2 * features[k]]);
      bits += Float.floatToRawIntBits(factors[entry(features[k]) + 2 * padded - 1]);
    }
    return bits;
  }

  /** Returns the score of a row. */
  public float score(int[] row, float[] x, int from, int to) {
    float score = 0;
    if (Kernels.HAS_VECTORS && numFactors > 0) {
      for (int f = 0; f < padded; f += FactorVectors.LANES) {
        score += FactorVectors.score(this, f, row, x, from, to);
      }
      return score;
    }
    for (int e = from; e < to; e++) {
      score += linear[2 * row[e]] * x[e];
    }
    for (int f = 0; f < numFactors; f++) {
      float sum = 0;
      for (int e = from; e < to; e++) {
        float term = factors[entry(row[e]) + f] * x[e];
        score += sum * term;
        sum += term;
      }
      rowSums[f] = sum;
    }
    return score;
  }

  /**
   * Takes a step on the weights of the row that was scored last.
   *
   * @param slope the derivative of the loss by the score
   * @param ofLinear d of a further loss d/2 Σ_j x_j² w_j²
   * @param ofFactors the same for ‖v_j‖²
   */
  public void step(
      int[] row,
      float[] x,
      int from,
      int to,
      float slope,
      float ofLinear,
      float ofFactors,
      float stepSize) {
    if (Kernels.HAS_VECTORS && numFactors > 0) {
      for (int f = 0; f < padded; f += FactorVectors.LANES) {
        FactorVectors.step(this, f, row, x, from, to, slope, ofLinear, ofFactors - slope, stepSize);
      }
      return;
    }
    for (int e = from; e < to; e++) {
      for (int f = 0; f < numFactors; f++) {
        int at = entry(row[e]) + f;
        float gradient = x[e] * (slope * rowSums[f] + (ofFactors - slope) * x[e] * factors[at]);
        step(factors, at, at + padded, gradient, stepSize);
      }
      stepLinear(row[e], x[e], slope, ofLinear, stepSize);
    }
  }

  void stepLinear(int feature, float x, float slope, float decay, float stepSize) {
    if (numLinear > 0) {
      int at = 2 * feature;
      step(linear, at, at + 1, x * (slope + decay * x * linear[at]), stepSize);
    }
  }

  private static void step(float[] table, int weight, int sum, float gradient, float stepSize) {
    float squares = table[sum] + gradient * gradient;
    table[sum] = squares;
    table[weight] -= stepSize * gradient / ((float) Math.sqrt(squares) + 1);
  }
}
