package dev.triptych.core.kernel;

/**
 * Some rows of a matrix, each with two coefficients: the reusable argument of loops that keep one
 * vector in a register while the rows go by. Not thread-safe.
 */
public final class MatrixRows {
  /** Where each row starts. */
  public int[] offsets = {};

  public double[] first = {};
  public double[] second = {};
  int count;
  // Keeps the JIT compiler from removing the reads of a prefetch.
  long prefetched;

  /** Makes room for this many rows, which the caller then writes. */
  public void resize(int numRows) {
    count = numRows;
    if (offsets.length < numRows) {
      offsets = new int[numRows + numRows / 2];
      first = new double[offsets.length];
      second = new double[offsets.length];
    }
  }

  public int count() {
    return count;
  }

  /** Loads the ends and the middle of some rows, in a loop whose cache misses overlap. */
  void prefetch(double[] matrix, int from, int to, int length) {
    long bits = 0;
    for (int e = from; e < to; e++) {
      int at = offsets[e];
      bits +=
          Double.doubleToRawLongBits(
              matrix[at] + matrix[at + length / 2] + matrix[at + length - 1]);
    }
    prefetched = bits;
  }

  /** Adds first · vector + second · (its row of the weights) to each row of the gradient. */
  public void scatter(double[] vector, int length, double[] weights, double[] gradient) {
    int f = 0;
    for (int end = Kernels.vectorized(length); f < end; f += VectorKernels.LANES) {
      VectorKernels.scatter(this, vector, f, weights, gradient);
    }
    for (int e = 0; f < length && e < count; e++) {
      for (int i = f, at = offsets[e] + f; i < length; i++, at++) {
        gradient[at] += vector[i] * first[e] + weights[at] * second[e];
      }
    }
  }
}
