package dev.triptych.core.kernel;

/**
 * A float32 copy of the weights of a factorization machine, without its intercept, which takes an
 * AdaGrad step for each row: G ← G + g² and w ← w − αg/(√G + 1). A feature's weights and their sums
 * G lie side by side, so that a step touches few cache lines.
 *
 * <p>A row is the range from..to of two arrays, which hold its features and their values. Not
 * thread-safe, but threads may add the changes of different features at once.
 */
public final class FactorTable {
  /** Factors are padded with zeros to a multiple of this. */
  static final int BLOCK = 8;

  private final int numFeatures;
  private final int numFactors;
  private final int numLinear;
  // A feature has its padded factors, their sums, the linear weight and its sum.
  private final int padded;
  private final int stride;
  private final float[] table;
  // By factor, Σ_j x_j v_j of the latest row.
  private final float[] rowSums;

  public FactorTable(int numFeatures, int numFactors, boolean hasLinear) {
    this.numFeatures = numFeatures;
    this.numFactors = numFactors;
    this.numLinear = hasLinear ? 1 : 0;
    this.stride = stride(numFactors);
    this.padded = stride / 2 - 1;
    this.table = new float[Math.multiplyExact(numFeatures, stride)];
    this.rowSums = new float[padded];
  }

  /** Returns the floats of one feature. */
  public static int stride(int numFactors) {
    return 2 * ((numFactors + BLOCK - 1) / BLOCK * BLOCK + 1);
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
      int entry = feature * stride;
      table[entry + 2 * padded] = (float) (numLinear * weights[at]);
      table[entry + 2 * padded + 1] = (float) (numLinear * sums[at] * scale);
      for (int f = 0; f < numFactors; f++) {
        table[entry + f] = (float) weights[at + numLinear + f];
        table[entry + padded + f] = (float) (sums[at + numLinear + f] * scale);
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
      average(copies, first * mean.stride, end * mean.stride);
    }
    mean.addChange(first, end, weights, sums, unit);
  }

  /** Leaves the mean in the first copy. Equal values stay exact, because it sums differences. */
  private static void average(FactorTable[] copies, int from, int to) {
    float[] mean = copies[0].table;
    float[] differences = copies[1].table;
    for (int k = from; k < to; k++) {
      differences[k] -= mean[k];
    }
    for (int copy = 2; copy < copies.length; copy++) {
      float[] other = copies[copy].table;
      for (int k = from; k < to; k++) {
        differences[k] += other[k] - mean[k];
      }
    }
    float share = 1f / copies.length;
    for (int k = from; k < to; k++) {
      mean[k] += share * differences[k];
    }
  }

  private void addChange(int first, int end, double[] weights, double[] sums, double unit) {
    double scale = 1 / unit;
    for (int feature = first; feature < end; feature++) {
      int at = feature * (numLinear + numFactors);
      int entry = feature * stride;
      if (numLinear > 0) {
        weights[at] += table[entry + 2 * padded] - (float) weights[at];
        sums[at] += unit * (table[entry + 2 * padded + 1] - (float) (sums[at] * scale));
      }
      for (int f = 0, j = at + numLinear; f < numFactors; f++, j++) {
        weights[j] += table[entry + f] - (float) weights[j];
        sums[j] += unit * (table[entry + padded + f] - (float) (sums[j] * scale));
      }
    }
  }

  /** Returns the score of a row. */
  public float score(int[] row, float[] x, int from, int to) {
    float score = 0;
    for (int e = from; e < to; e++) {
      score += table[row[e] * stride + 2 * padded] * x[e];
    }
    if (Kernels.HAS_VECTORS) {
      for (int f = 0; f < padded; f += FactorVectors.LANES) {
        score += FactorVectors.pairs(table, stride, f, row, x, from, to, rowSums);
      }
      return score;
    }
    for (int f = 0; f < numFactors; f++) {
      float sum = 0;
      for (int e = from; e < to; e++) {
        float term = table[row[e] * stride + f] * x[e];
        score += sum * term;
        sum += term;
      }
      rowSums[f] = sum;
    }
    return score;
  }

  /**
   * Takes a step on the factors of the row that was scored last.
   *
   * @param slope the derivative of the loss by the score
   * @param decay d of a further loss d/2 Σ_j x_j² ‖v_j‖²
   */
  public void stepFactors(
      int[] row, float[] x, int from, int to, float slope, float decay, float stepSize) {
    if (Kernels.HAS_VECTORS) {
      for (int f = 0; f < padded; f += FactorVectors.LANES) {
        FactorVectors.step(
            table, stride, f, row, x, from, to, rowSums, slope, decay - slope, stepSize);
      }
      return;
    }
    for (int e = from; e < to; e++) {
      for (int f = 0; f < numFactors; f++) {
        int at = row[e] * stride + f;
        float gradient = x[e] * (slope * rowSums[f] + (decay - slope) * x[e] * table[at]);
        step(at, at + padded, gradient, stepSize);
      }
    }
  }

  /** The same for the linear weights. */
  public void stepLinear(
      int[] row, float[] x, int from, int to, float slope, float decay, float stepSize) {
    for (int e = from; numLinear > 0 && e < to; e++) {
      int at = row[e] * stride + 2 * padded;
      step(at, at + 1, x[e] * (slope + decay * x[e] * table[at]), stepSize);
    }
  }

  private void step(int weight, int sum, float gradient, float stepSize) {
    float squares = table[sum] + gradient * gradient;
    table[sum] = squares;
    table[weight] -= stepSize * gradient / ((float) Math.sqrt(squares) + 1);
  }
}
