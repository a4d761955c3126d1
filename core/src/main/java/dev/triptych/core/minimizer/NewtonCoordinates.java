package dev.triptych.core.minimizer;

import dev.triptych.core.minimizer.Lbfgs.Evaluation;
import org.jspecify.annotations.Nullable;

/**
 * u = R w, where RᵀR = H is about the matrix of second derivatives: in u they are about the
 * identity, and −∂F/∂u is Newton's step. L-BFGS corrects what H does not say.
 *
 * <p>The products are plain loops, for the reason that {@link OrderedDot} gives.
 */
public final class NewtonCoordinates implements Coordinates {
  private final int size;
  // Upper triangle, column by column.
  private final double[] root;

  private NewtonCoordinates(int size, double[] root) {
    this.size = size;
    this.root = root;
  }

  /**
   * By Cholesky's decomposition: column j solves Rᵀr = h_j with the columns before it.
   *
   * @param size p
   * @param matrix H, the upper triangle column by column; overwritten
   * @return null if it is not positive definite, or not finite
   */
  public static @Nullable NewtonCoordinates of(int size, double[] matrix) {

    for (int j = 0; j < size; j++) {
      int column = j * size;
      solveTransposed(matrix, size, j, matrix, column);
      double rest = matrix[column + j] - OrderedDot.of(matrix, matrix, column, j);
      if (!(rest > 0 && rest < Double.POSITIVE_INFINITY)) {
        return null;
      }
      matrix[column + j] = Math.sqrt(rest);
    }
    return new NewtonCoordinates(size, matrix);
  }

  @Override
  public double[] weights(double[] u) {
    double[] w = u.clone();
    for (int j = size - 1; j >= 0; j--) {
      w[j] /= root[j * size + j];
      addColumn(j, -w[j], w);
    }
    return w;
  }

  @Override
  public double[] coordinates(double[] w) {
    double[] u = w.clone();
    for (int j = 0; j < size; j++) {
      addColumn(j, u[j], u);
      u[j] *= root[j * size + j];
    }
    return u;
  }

  @Override
  public Evaluation of(Evaluation objective) {
    return (u, gradient) -> {
      double value = objective.at(weights(u), gradient);
      solveTransposed(root, size, size, gradient, 0);
      return value;
    };
  }

  @Override
  public double firstStep() {
    return 1;
  }

  /** Adds a multiple of column j above the diagonal to x. */
  private void addColumn(int j, double factor, double[] x) {
    for (int i = 0; i < j; i++) {
      x[i] += factor * root[j * size + i];
    }
  }

  /** Replaces the n values of x that begin at {@code from} by R⁻ᵀx, for R's first n columns. */
  private static void solveTransposed(double[] root, int size, int n, double[] x, int from) {
    for (int j = 0; j < n; j++) {
      x[from + j] = (x[from + j] - OrderedDot.of(root, j * size, x, from, j)) / root[j * size + j];
    }
  }
}
