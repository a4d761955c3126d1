package dev.triptych.core.kernel;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Solves ridge regression with fewer rows Y than unknowns through one equation per row: x = D⁻¹Yᵀ(I
 * + Y D⁻¹Yᵀ)⁻¹ t, for a positive diagonal penalty D. Not thread-safe.
 */
public final class DualEquations {

  private final @Nullable NormalEquations[] bySize;
  private final double[] coefficients;

  /** Takes the number of unknowns. */
  public DualEquations(int size) {
    bySize = new NormalEquations[2 * size / 3 + 1];
    coefficients = new double[bySize.length];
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
    int count = rows.count;
    NormalEquations dual = bySize[count];
    if (dual == null) {
      dual = new NormalEquations(count);
      bySize[count] = dual;
    }
    double ofLast = x.length > length ? 1 / lastPenalty : 0;
    double inverse = 1 / penalty;
    Arrays.fill(dual.matrix, 0);
    for (int i = 0; i < count; i++) {
      for (int j = i; j < count; j++) {
        dual.matrix[i * dual.stride + j] =
            inverse * Kernels.dot(source, rows.offsets[i], source, rows.offsets[j], length)
                + ofLast;
      }
      dual.right[i] = rows.second[i];
    }
    dual.addToDiagonal(0, count, 1);
    dual.solve(coefficients);
    Arrays.fill(x, 0);
    double decrease = 0;
    for (int i = 0; i < count; i++) {
      Kernels.axpy(inverse * coefficients[i], source, rows.offsets[i], x, 0, length);
      x[x.length - 1] += ofLast * coefficients[i];
      decrease += rows.second[i] * (rows.second[i] - coefficients[i]);
    }
    return decrease;
  }
}
