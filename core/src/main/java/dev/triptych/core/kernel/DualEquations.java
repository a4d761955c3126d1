package dev.triptych.core.kernel;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Solves ridge regression with fewer rows Y than unknowns through one equation per row: x = D⁻¹Yᵀc
 * with (I + Y D⁻¹Yᵀ) c = t, for a positive diagonal penalty D. Not thread-safe.
 */
public final class DualEquations {
  /** Newton's method usually ends in two rounds, but can cycle. */
  private static final int MAX_ROUNDS = 10;

  /** Of a row's squared norm over λ. Removing a column from larger sums loses too many digits. */
  private static final double MAX_DIAGONAL = 1e6;

  private final @Nullable NormalEquations[] bySize;
  private final double[] coefficients;
  private final double[] column;
  private final boolean[] isFree;
  // The upper triangle of I + Y Yᵀ/λ over the free columns.
  private double[] kernel = {};

  /** Takes the number of unknowns. */
  public DualEquations(int size) {
    bySize = new NormalEquations[2 * size / 3 + 1];
    coefficients = new double[bySize.length];
    column = new double[bySize.length + Kernels.BLOCK];
    isFree = new boolean[size];
  }

  /** Returns true if so many rows take less time here than in {@link NormalEquations}. */
  public boolean suits(int numRows) {
    return numRows < bySize.length;
  }

  /**
   * Solves for the targets {@code rows.second}, and returns {@link NormalEquations#decrease}.
   *
   * @param length the values of a row in the source; if x has one more, that is 1 in every row
   * @param lastPenalty of that further unknown
   */
  public double solve(
      double[] source,
      MatrixRows rows,
      int length,
      double penalty,
      double lastPenalty,
      double[] x) {
    double ofLast = x.length > length ? 1 / lastPenalty : 0;
    double inverse = 1 / penalty;
    return solve(
        equations(source, rows, length, inverse, ofLast), source, rows, length, inverse, ofLast, x);
  }

  /**
   * The same over x ≥ 0, or NaN if the rows need {@link NonnegativeEquations}. The minimizer is x =
   * max(0, Yᵀc)/λ, where c solves the equations over the columns with x > 0. Each round exchanges
   * all columns of the wrong sign, which is Newton's method on the dual.
   */
  public double solveNonnegative(double[] source, MatrixRows rows, double penalty, double[] x) {
    if (rows.count > x.length / 2) {
      return Double.NaN;
    }
    double inverse = 1 / penalty;
    NormalEquations dual = equations(source, rows, x.length, inverse, 0);
    for (int i = 0; i < rows.count; i++) {
      if (!(dual.entry(i, i) < MAX_DIAGONAL)) {
        return Double.NaN;
      }
    }
    kernel = kernel.length < dual.matrix.length ? new double[dual.matrix.length] : kernel;
    System.arraycopy(dual.matrix, 0, kernel, 0, dual.matrix.length);
    Arrays.fill(isFree, true);
    for (int round = 0; round < MAX_ROUNDS; round++) {
      double decrease = solve(dual, source, rows, x.length, inverse, 0, x);
      if (!exchange(source, rows, inverse, dual.stride, x)) {
        return decrease;
      }
      System.arraycopy(kernel, 0, dual.matrix, 0, dual.matrix.length);
    }
    return Double.NaN;
  }

  private NormalEquations equations(
      double[] source, MatrixRows rows, int length, double inverse, double ofLast) {
    int count = rows.count;
    NormalEquations dual = bySize[count];
    if (dual == null) {
      dual = new NormalEquations(count);
      bySize[count] = dual;
    }
    Arrays.fill(dual.matrix, 0);
    for (int i = 0; i < count; i++) {
      for (int j = i; j < count; j++) {
        dual.matrix[i * dual.stride + j] =
            inverse * Kernels.dot(source, rows.offsets[i], source, rows.offsets[j], length)
                + ofLast;
      }
    }
    dual.addToDiagonal(0, count, 1);
    return dual;
  }

  private double solve(
      NormalEquations dual,
      double[] source,
      MatrixRows rows,
      int length,
      double inverse,
      double ofLast,
      double[] x) {
    System.arraycopy(rows.second, 0, dual.right, 0, rows.count);
    dual.solve(coefficients);
    Arrays.fill(x, 0);
    double decrease = 0;
    for (int i = 0; i < rows.count; i++) {
      Kernels.axpy(inverse * coefficients[i], source, rows.offsets[i], x, 0, length);
      x[x.length - 1] += ofLast * coefficients[i];
      decrease += rows.second[i] * (rows.second[i] - coefficients[i]);
    }
    return decrease;
  }

  /** Frees the columns with x > 0, and sets the others to 0. Returns true if any has changed. */
  private boolean exchange(
      double[] source, MatrixRows rows, double inverse, int stride, double[] x) {
    boolean hasChanged = false;
    for (int f = 0; f < x.length; f++) {
      if (isFree[f] ? x[f] < 0 : x[f] > 0) {
        hasChanged = true;
        isFree[f] = !isFree[f];
        addColumn(source, rows, f, isFree[f] ? inverse : -inverse, stride);
      }
      x[f] = isFree[f] ? x[f] : 0;
    }
    return hasChanged;
  }

  private void addColumn(double[] source, MatrixRows rows, int f, double scale, int stride) {
    int count = rows.count;
    for (int i = 0; i < count; i++) {
      column[i] = source[rows.offsets[i] + f];
    }
    // Whole vectors are faster, and the entries beside the triangle are not read.
    int end = (count + Kernels.BLOCK - 1) & -Kernels.BLOCK;
    for (int i = 0; i < count; i++) {
      int from = i & -Kernels.BLOCK;
      Kernels.axpy(scale * column[i], column, from, kernel, i * stride + from, end - from);
    }
  }
}
