package dev.triptych.ml.regression;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.kernel.Kernels;
import java.util.Arrays;

/**
 * Normal equations that are well conditioned in their basis, and their factorization.
 *
 * <p>A Gram matrix squares the condition number, so it cannot tell a collinear feature from a
 * nearly collinear one, such as the cube of a year. The rows can: each such column is replaced by
 * its residual after regression on the others. Unless that vanishes, the equations are summed
 * again, as in CholeskyQR2. Other data takes one pass.
 */
record Orthogonalization(LossSums sums, PivotedCholesky factor) {
  /** Leaves about nine digits in the solution. */
  private static final double MIN_PIVOT = 1e-6;

  /** The error of a residual's coefficients leaves less than this share of its terms. */
  private static final double RESIDUAL_ERROR = 1e-11;

  /** Each round resolves at least three of a double's sixteen digits. */
  private static final int MAX_ROUNDS = 6;

  private static final int RESIDUALS_PER_PASS = 256;

  /** Adapts the basis to the rows, and sums a squared error at the given intercept. */
  static Orthogonalization of(Basis basis, RowLoss squaredError, double intercept) {
    LossSums sums = sum(basis, squaredError, intercept);
    for (int round = 0; ; round++) {
      double[] matrix = basis.plusRidge(sums.matrix(), sums.information());
      if (round == MAX_ROUNDS) {
        return new Orthogonalization(sums, new PivotedCholesky(basis.size(), matrix));
      }
      PivotedCholesky factor = new PivotedCholesky(basis.size(), matrix, MIN_PIVOT);
      int[] dependent = factor.dependent();
      if (dependent.length == 0) {
        return new Orthogonalization(sums, factor);
      }
      for (int from = 0; from < dependent.length; from += RESIDUALS_PER_PASS) {
        int to = Math.min(dependent.length, from + RESIDUALS_PER_PASS);
        replace(basis, factor, Arrays.copyOfRange(dependent, from, to));
      }
      if (Arrays.stream(dependent).allMatch(basis::vanishes)) {
        basis.maskMatrix(sums.matrix());
        for (int column : dependent) {
          sums.gradient()[column] = 0;
        }
      } else {
        sums = sum(basis, squaredError, intercept);
      }
    }
  }

  /**
   * The same with a matrix from one in {@code stride} rows, if these already show that the basis is
   * well conditioned. The solution is then approximate.
   */
  static Orthogonalization sampled(
      Basis basis, RowLoss squaredError, double intercept, int stride) {
    if (stride > 1) {
      LossSums sums =
          LossSums.at(
              basis,
              squaredError,
              basis.constant(intercept),
              LossSums.Matrix.HESSIAN,
              false,
              stride);
      PivotedCholesky factor =
          new PivotedCholesky(
              basis.size(), basis.plusRidge(sums.matrix(), sums.information()), stride * MIN_PIVOT);
      if (sums.isFinite() && factor.rank() == basis.rank()) {
        return new Orthogonalization(sums, factor);
      }
    }
    return of(basis, squaredError, intercept);
  }

  /** Sums the normal equations in the basis as it is. */
  static LossSums sum(Basis basis, RowLoss squaredError, double intercept) {
    LossSums sums =
        LossSums.at(basis, squaredError, basis.constant(intercept), LossSums.Matrix.HESSIAN, false);
    InvalidInputException.require(
        sums.isFinite() && Kernels.isBounded(sums.matrix(), Double.MAX_VALUE),
        "data: expected features, labels and weights whose squares do not overflow; rescale the largest columns");
    return sums;
  }

  private static void replace(Basis basis, PivotedCholesky factor, int[] columns) {
    RegressionRows rows = basis.rows();
    double[] norms = new double[basis.size()];
    Arrays.setAll(norms, j -> rows.magnitude(j) * Math.sqrt(rows.labels().weightSum()));
    double[] errors = new double[columns.length];
    for (int k = 0; k < columns.length; k++) {
      double[] residual = factor.residualOf(columns[k]);
      double[] coefficients = basis.coefficients(residual);
      errors[k] = RESIDUAL_ERROR * factor.normOfTerms(residual);
      for (int j = 0; j < norms.length; j++) {
        errors[k] += Basis.ROUNDING * Math.abs(coefficients[j]) * norms[j];
      }
      basis.replace(columns[k], coefficients);
    }
    boolean spansAllRows = !basis.hasRidge() && factor.rank() >= rows.labels().numRows();
    double[] squares =
        spansAllRows
            ? new double[columns.length]
            : rows.summation().sum(basis.columns(columns), DerivedColumns::squares, columns.length);
    for (int k = 0; k < columns.length; k++) {
      basis.setVanishing(columns[k], Math.sqrt(squares[k]) <= errors[k]);
    }
  }

  /** Returns the point that solves the equations. */
  double[] solution() {
    double[] point = sums.point().clone();
    Kernels.axpy(-1, factor.solve(sums.gradient()), 0, point, 0, point.length);
    return point;
  }
}
