package dev.triptych.core.kernel;

import org.jspecify.annotations.Nullable;

/**
 * Linear combinations of a matrix's rows, Σ_k x_k M[i_k, ·], which are the product of a sparse row
 * with a matrix. Sums differ in their last digits with and without the Vector API.
 */
public final class RowCombination {
  /**
   * The columns of M that are worth working through at once: that part of a result stays in the
   * processor's registers while the rows go by. A caller with many results and a large M goes
   * through M panel by panel, and within a panel through the results.
   */
  public static final int PANEL = 32;

  private RowCombination() {}

  /**
   * {@code into[at + p] += Σ_k x[k] · matrix[base + indices[k]·stride + p]} for k from {@code from}
   * to {@code to} and p from 0 to {@code width}.
   *
   * @param indices {@code null} means 0, 1, …
   * @param into not {@code matrix}
   */
  public static void add(
      int @Nullable [] indices,
      double[] x,
      int from,
      int to,
      double[] matrix,
      int base,
      int stride,
      double[] into,
      int at,
      int width) {
    if (Kernels.HAS_VECTORS) {
      VectorKernels.combine(indices, x, from, to, matrix, base, stride, into, at, width);
      return;
    }
    // Four rows at a time, so that the result is read and written a fourth as often.
    int k = from;
    for (; k < to - 3; k += 4) {
      double x0 = x[k];
      double x1 = x[k + 1];
      double x2 = x[k + 2];
      double x3 = x[k + 3];
      int r0 = base + row(indices, k, from) * stride;
      int r1 = base + row(indices, k + 1, from) * stride;
      int r2 = base + row(indices, k + 2, from) * stride;
      int r3 = base + row(indices, k + 3, from) * stride;
      for (int p = 0; p < width; p++) {
        into[at + p] +=
            x0 * matrix[r0 + p] + x1 * matrix[r1 + p] + (x2 * matrix[r2 + p] + x3 * matrix[r3 + p]);
      }
    }
    for (; k < to; k++) {
      Kernels.axpy(x[k], matrix, base + row(indices, k, from) * stride, into, at, width);
    }
  }

  static int row(int @Nullable [] indices, int k, int from) {
    return indices == null ? k - from : indices[k];
  }
}
