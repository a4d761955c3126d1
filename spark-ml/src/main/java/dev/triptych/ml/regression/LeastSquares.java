package dev.triptych.ml.regression;

import static dev.triptych.ml.regression.PivotedCholesky.entry;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.linear.LeastSquaresSums;
import dev.triptych.core.kernel.Fma;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.minimizer.Lbfgs;
import dev.triptych.core.minimizer.Lbfgs.Evaluation;
import dev.triptych.core.minimizer.Lbfgs.Minimum;
import dev.triptych.core.minimizer.StopRule;
import java.util.Arrays;
import java.util.stream.DoubleStream;

/**
 * Weighted least squares by the normal equations, with the objective of {@link LinearRegression}.
 * As in MLlib, objectives are reported for standardized labels, and a unique direct solution has
 * the single objective 0.
 *
 * @param l1 the factor of the L1 penalty
 * @param l2 the factor of the ridge penalty, before division by the labels' standard deviation
 * @param stop applies with an L1 penalty
 */
record LeastSquares(
    boolean hasIntercept, double l1, double l2, boolean standardizes, StopRule stop) {
  private static final int MEMORY = 10;
  private static final RowLoss SQUARED_ERROR =
      (label, predictor, terms) -> terms.setSquaredError(predictor - label);

  Estimate fit(RegressionRows rows) {
    FeatureStatistics labels = rows.labels();
    boolean isConstant = labels.min(0) == labels.max(0);
    if (isConstant && (hasIntercept || labels.min(0) == 0)) {
      double[] weights = new double[rows.numFeatures() + 1];
      weights[rows.numFeatures()] = labels.min(0);
      return new Estimate(weights, new double[0], new double[] {0}, null);
    }
    InvalidInputException.require(
        !isConstant || l1 + l2 == 0,
        "The standard deviation of the label is zero. Model cannot be regularized when labels are standardized.");
    double unit = isConstant ? Math.abs(labels.min(0)) : Math.sqrt(labels.variance(0));
    double[] ridge = new double[rows.numFeatures()];
    Arrays.setAll(ridge, j -> l2 / unit * (standardizes ? rows.columns().variance(j) : 1));
    Basis basis = new Basis(rows, hasIntercept, l1 + l2 > 0, ridge);
    return l1 > 0 ? minimize(basis, unit) : solve(basis, unit);
  }

  private static Estimate solve(Basis basis, double unit) {
    Orthogonalization equations =
        Orthogonalization.of(basis, SQUARED_ERROR, basis.rows().labels().mean(0));
    LossSums sums = equations.sums();
    double[] variances = basis.variances(equations.factor());
    double minimum = Math.max(0, sums.loss() - equations.factor().inverseForm(sums.gradient()) / 2);
    double scale = sums.information() * unit * unit;
    return new Estimate(
        basis.shortestCoefficients(equations.solution()),
        variances,
        variances.length > 0
            ? new double[] {0}
            : new double[] {sums.loss() / scale, minimum / scale},
        null);
  }

  /** Runs OWL-QN on the standardized equations, without further passes. */
  private Estimate minimize(Basis basis, double unit) {
    RegressionRows rows = basis.rows();
    int size = rows.numFeatures();
    LossSums sums = Orthogonalization.sum(basis, SQUARED_ERROR, rows.labels().mean(0));
    double[] factors = new double[size];
    Arrays.setAll(factors, j -> basis.vanishes(j) ? 0 : 1 / rows.deviation(j));
    double[] means = new double[size];
    Arrays.setAll(means, j -> entry(sums.matrix(), j, size) / sums.information());
    double[] penalties = new double[size];
    Arrays.setAll(penalties, j -> l1 / unit * (standardizes ? 1 : factors[j]));
    DoubleStream.Builder objectives = DoubleStream.builder();
    Minimum minimum =
        new Lbfgs(MEMORY, 0, penalties)
            .minimize(
                standardized(basis, sums, means, factors, unit),
                new double[size],
                stop,
                (iteration, weights, value) -> {
                  objectives.add(value);
                  return true;
                });
    double[] point = sums.point().clone();
    for (int j = 0; j < size; j++) {
      point[j] = minimum.weights()[j] * factors[j] * unit;
      point[size] -= point[j] * means[j];
    }
    return new Estimate(
        basis.coefficients(point),
        new double[0],
        objectives.build().toArray(),
        minimum.ending() == Minimum.Ending.MAX_ITERATIONS
            ? "the fit has not converged after maxIter = "
                + minimum.iterations()
                + " iterations; raise maxIter"
            : null);
  }

  /** Returns the smooth part of the objective, with the intercept eliminated. */
  private static Evaluation standardized(
      Basis basis, LossSums sums, double[] means, double[] factors, double unit) {
    int size = factors.length;
    double weight = sums.information();
    double[] raw = basis.plusRidge(sums.matrix(), weight);
    double[] matrix = new double[LeastSquaresSums.startOf(size)];
    double[] slopes = new double[size];
    for (int j = 0, at = 0; j < size; j++) {
      slopes[j] =
          (sums.gradient()[j] - means[j] * sums.gradient()[size]) / weight * factors[j] / unit;
      for (int i = 0; i <= j; i++, at++) {
        matrix[at] = (raw[at] / weight - means[i] * means[j]) * factors[i] * factors[j];
      }
    }
    double start = sums.loss() / (weight * unit * unit);
    return (u, gradient) -> {
      System.arraycopy(slopes, 0, gradient, 0, size);
      Fma.blas().dspmv("U", size, 1, matrix, u, 1, 1, gradient, 1);
      return start
          + (Kernels.dot(u, 0, slopes, 0, size) + Kernels.dot(u, 0, gradient, 0, size)) / 2;
    };
  }
}
