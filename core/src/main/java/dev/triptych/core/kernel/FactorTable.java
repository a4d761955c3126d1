package dev.triptych.core.kernel;

import java.util.Arrays;
import java.util.List;

/**
 * A float32 copy of the weights of a factorization machine, without its intercept, which takes an
 * AdaGrad step for each row: G ← G + g² and w ← w − αg/(√G + 1). A feature's factors and their sums
 * G lie side by side, so that a step touches few cache lines.
 *
 * <p>A row is the range from..to of two arrays, which hold its features and their values. Not
 * thread-safe, but threads may add the changes of different features at once.
 */
public final class FactorTable {
  /** Factors are padded with zeros to a multiple of this. */
  static final int BLOCK = 8;

  /** A large array usually begins a cache line, and so do its floats from this one on. */
  private static final int ALIGNED = 12;

  private final int numFeatures;
  private final int numFactors;
  private final int numLinear;
  // A feature has its padded factors and then their sums.
  final int padded;
  final float[] factors;
  // A feature has its linear weight and then its sum.
  final float[] linear;
  // By factor, Σ_j x_j v_j of the latest row.
  final float[] rowSums;

  public FactorTable(int numFeatures, int numFactors, boolean hasLinear) {
    this.numFeatures = numFeatures;
    this.numFactors = numFactors;
    this.numLinear = hasLinear ? 1 : 0;
    this.padded = stride(numFactors) / 2 - 1;
    this.factors = new float[Math.addExact(ALIGNED, Math.multiplyExact(numFeatures, 2 * padded))];
    this.linear = new float[2 * numFeatures];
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

  /**
   * Copies each feature's linear weight, if any, and its factors.
   *
   * @param unit the value in {@code sums} that becomes 1
   */
  public void set(double[] weights, double[] sums, double unit) {
    double scale = 1 / unit;
    for (int feature = 0; feature < numFeatures; feature++) {
      int at = feature * (numLinear + numFactors);
      int entry = entry(feature);
      linear[2 * feature] = (float) (numLinear * weights[at]);
      linear[2 * feature + 1] = (float) (numLinear * sums[at] * scale);
      for (int f = 0; f < numFactors; f++) {
        factors[entry + f] = (float) weights[at + numLinear + f];
        factors[entry + padded + f] = (float) (sums[at + numLinear + f] * scale);
      }
    }
  }

  /**
   * Adds the mean change of some copies to the vectors that they were {@linkplain #set set} to, for
   * the features first..end. What no copy has changed keeps all its digits. The copies must be set
   * again afterward.
   */
  public static void addChange(
      FactorTable[] copies, int first, int end, double[] weights, double[] sums, double unit) {
    FactorTable mean = copies[0];
    if (copies.length > 1) {
      average(
          Arrays.stream(copies).map(copy -> copy.factors).toList(),
          mean.entry(first),
          mean.entry(end));
      average(Arrays.stream(copies).map(copy -> copy.linear).toList(), 2 * first, 2 * end);
    }
    mean.addChange(first, end, weights, sums, unit);
  }

  /** Leaves the mean in the first copy. Equal values stay exact, because it sums differences. */
  private static void average(List<float[]> copies, int from, int to) {
    float[] mean = copies.get(0);
    float[] differences = copies.get(1);
    for (int k = from; k < to; k++) {
      differences[k] -= mean[k];
    }
    for (float[] other : copies.subList(2, copies.size())) {
      for (int k = from; k < to; k++) {
        differences[k] += other[k] - mean[k];
      }
    }
    float share = 1f / copies.size();
    for (int k = from; k < to; k++) {
      mean[k] += share * differences[k];
    }
  }

  private void addChange(int first, int end, double[] weights, double[] sums, double unit) {
    double scale = 1 / unit;
    for (int feature = first; feature < end; feature++) {
      int at = feature * (numLinear + numFactors);
      int entry = entry(feature);
      if (numLinear > 0) {
        weights[at] += linear[2 * feature] - (float) weights[at];
        sums[at] += unit * (linear[2 * feature + 1] - (float) (sums[at] * scale));
      }
      for (int f = 0, j = at + numLinear; f < numFactors; f++, j++) {
        weights[j] += factors[entry + f] - (float) weights[j];
        sums[j] += unit * (factors[entry + padded + f] - (float) (sums[j] * scale));
      }
    }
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
