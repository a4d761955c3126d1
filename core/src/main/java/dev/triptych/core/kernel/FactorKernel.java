package dev.triptych.core.kernel;

/**
 * The pairwise terms of a factorization machine for one row at a time. The caller writes the row
 * into {@link #offsets} and {@link #values}. Not thread-safe.
 */
public final class FactorKernel {
  int[] offsets = {};
  double[] values = {};
  int length;
  // By factor f: Σ_j v_jf x_j, and the sum of the squares of these terms.
  final double[] sums;
  final double[] squares;

  public FactorKernel(int numFactors) {
    sums = new double[numFactors];
    squares = new double[numFactors];
  }

  /** Makes room for a row of this length. */
  public void begin(int rowLength) {
    length = rowLength;
    if (offsets.length < rowLength) {
      offsets = new int[2 * rowLength];
      values = new double[2 * rowLength];
    }
  }

  /** Returns the position of each entry's first factor among the weights. */
  public int[] offsets() {
    return offsets;
  }

  public double[] values() {
    return values;
  }

  /** Sums the row's factors, and returns Σ_j x_j² ‖v_j‖². */
  public double sum(double[] weights) {
    int end = Kernels.vectorized(sums.length);
    for (int f = 0; f < end; f += 2 * VectorKernels.LANES) {
      VectorKernels.sumFactors(this, weights, f);
    }
    for (int f = end; f < sums.length; f++) {
      double sum = 0;
      double sumOfSquares = 0;
      for (int e = 0; e < length; e++) {
        double term = weights[offsets[e] + f] * values[e];
        sum += term;
        sumOfSquares += term * term;
      }
      sums[f] = sum;
      squares[f] = sumOfSquares;
    }
    double total = 0;
    for (double square : squares) {
      total += square;
    }
    return total;
  }

  /** Returns ‖Σ_j x_j v_j‖² after {@link #sum}. */
  public double squaredSum() {
    double total = 0;
    for (double sum : sums) {
      total += sum * sum;
    }
    return total;
  }

  /** After {@link #sum}, adds x_j (slope · Σ_i x_i v_i + own · x_j v_j) to the gradient of v_j. */
  public void addGradient(double[] weights, double slope, double own, double[] gradient) {
    int end = Kernels.vectorized(sums.length);
    for (int f = 0; f < end; f += 2 * VectorKernels.LANES) {
      VectorKernels.addFactorGradient(this, weights, f, slope, own, gradient);
    }
    for (int f = end; f < sums.length; f++) {
      double sum = sums[f] * slope;
      for (int e = 0; e < length; e++) {
        int at = offsets[e] + f;
        gradient[at] += (weights[at] * (own * values[e]) + sum) * values[e];
      }
    }
  }
}
