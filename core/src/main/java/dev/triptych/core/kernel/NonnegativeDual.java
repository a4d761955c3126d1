package dev.triptych.core.kernel;

import java.util.Arrays;

/**
 * Solves ridge regression over x ≥ 0 with fewer rows Y than unknowns. The minimizer is x = max(0,
 * Yᵀc)/λ, where c solves {@link DualEquations} over the columns with x > 0. Each round exchanges
 * all columns of the wrong sign, which is Newton's method on the dual. Not thread-safe.
 */
public final class NonnegativeDual {
  /** Newton's method usually ends in two rounds, but can cycle. */
  private static final int MAX_ROUNDS = 10;

  /** Of a row's squared norm over λ. Removing a column from larger sums loses too many digits. */
  private static final double MAX_DIAGONAL = 1e6;

  private final int size;
  private final NormalEquations dual;
  // The upper triangle of I + Y Yᵀ/λ over the free columns.
  private final double[] kernel;
  private final double[] coefficients;
  private final double[] column;
  private final boolean[] isFree;

  /** Takes the number of unknowns. */
  public NonnegativeDual(int size) {
    this.size = size;
    dual = new NormalEquations(size / 2);
    kernel = new double[dual.matrix.length];
    coefficients = new double[dual.size];
    column = new double[dual.stride];
    isFree = new boolean[size];
  }

  /**
   * Solves for the targets {@code rows.second}, and returns {@link NormalEquations#decrease}, or
   * NaN if the rows need {@link NonnegativeEquations}.
   */
  public double solve(double[] source, MatrixRows rows, double penalty, double[] x) {
    int count = rows.count;
    int stride = dual.stride;
    double inverse = 1 / penalty;
    if (count > dual.size) {
      return Double.NaN;
    }
    for (int i = 0; i < count; i++) {
      for (int j = i; j < count; j++) {
        kernel[i * stride + j] =
            inverse * Kernels.dot(source, rows.offsets[i], source, rows.offsets[j], size);
      }
      if (!(++kernel[i * stride + i] < MAX_DIAGONAL)) {
        return Double.NaN;
      }
    }
    Arrays.fill(isFree, true);
    for (int round = 0; round < MAX_ROUNDS; round++) {
      System.arraycopy(kernel, 0, dual.matrix, 0, count * stride);
      System.arraycopy(rows.second, 0, dual.right, 0, count);
      dual.solve(coefficients, count);
      Arrays.fill(x, 0);
      double decrease = 0;
      for (int i = 0; i < count; i++) {
        Kernels.axpy(inverse * coefficients[i], source, rows.offsets[i], x, 0, size);
        decrease += rows.second[i] * (rows.second[i] - coefficients[i]);
      }
      if (!exchange(source, rows, inverse, x)) {
        return decrease;
      }
    }
    return Double.NaN;
  }

  /** Frees the columns with x > 0, and sets the others to 0. Returns true if any has changed. */
  private boolean exchange(double[] source, MatrixRows rows, double inverse, double[] x) {
    boolean hasChanged = false;
    for (int f = 0; f < size; f++) {
      if (isFree[f] ? x[f] < 0 : x[f] > 0) {
        hasChanged = true;
        isFree[f] = !isFree[f];
        addColumn(source, rows, f, isFree[f] ? inverse : -inverse);
      }
      x[f] = isFree[f] ? x[f] : 0;
    }
    return hasChanged;
  }

  private void addColumn(double[] source, MatrixRows rows, int f, double scale) {
    int count = rows.count;
    for (int i = 0; i < count; i++) {
      column[i] = source[rows.offsets[i] + f];
    }
    // Whole vectors are faster, and the entries beside the triangle are not read.
    int end = (count + Kernels.BLOCK - 1) & -Kernels.BLOCK;
    for (int i = 0; i < count; i++) {
      int from = i & -Kernels.BLOCK;
      Kernels.axpy(scale * column[i], column, from, kernel, i * dual.stride + from, end - from);
    }
  }
}
