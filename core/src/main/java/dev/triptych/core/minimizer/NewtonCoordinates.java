package dev.triptych.core.minimizer;

import dev.ludovic.netlib.blas.BLAS;
import org.jspecify.annotations.Nullable;

/**
 * u = R w, where RᵀR = H is about the matrix of second derivatives: in u they are about the
 * identity, and −∂F/∂u is Newton's step. L-BFGS corrects what H does not say.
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
    BLAS blas = BLAS.getInstance();
    for (int j = 0; j < size; j++) {
      int column = j * size;
      blas.dtrsv("U", "T", "N", j, matrix, 0, size, matrix, column, 1);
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
    BLAS.getInstance().dtrsv("U", "N", "N", size, root, size, w, 1);
    return w;
  }

  @Override
  public double[] coordinates(double[] w) {
    double[] u = w.clone();
    BLAS.getInstance().dtrmv("U", "N", "N", size, root, size, u, 1);
    return u;
  }

  @Override
  public Evaluation of(Evaluation objective) {
    return (u, gradient) -> {
      double value = objective.at(weights(u), gradient);
      BLAS.getInstance().dtrsv("U", "T", "N", size, root, size, gradient, 1);
      return value;
    };
  }

  @Override
  public double firstStep() {
    return 1;
  }
}
