package dev.triptych.ml.regression;

import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.model.LeastSquaresSums;
import java.util.Arrays;
import java.util.stream.IntStream;

/** Chooses among coefficients that give the same predictions. */
final class NullSpace {
  private NullSpace() {}

  /**
   * Moves coefficients along the free directions to where Σ weight · coefficient² is smallest. That
   * is the residual of a regression on those directions, with one row for each coefficient.
   */
  static double[] shortest(double[] coefficients, DerivedColumns free, double[] weights) {
    double[][] directions = free.coefficients();
    int count = directions.length;
    double[] products = new double[LeastSquaresSums.startOf(count)];
    CoefficientProducts.add(directions, weights, 1, IntStream.range(0, count).toArray(), products);
    double[] weighted = new double[coefficients.length];
    Arrays.setAll(weighted, j -> weights[j] * coefficients[j]);
    double[] overlaps =
        Arrays.stream(directions).mapToDouble(each -> RidgeObjective.dot(each, weighted)).toArray();
    double[] excess = new PivotedCholesky(count, products).solve(overlaps);
    double[] shortest = coefficients.clone();
    for (int k = 0; k < count; k++) {
      Kernels.axpy(-excess[k], directions[k], 0, shortest, 0, shortest.length);
      shortest[shortest.length - 1] -= excess[k] * free.constants()[k];
    }
    return shortest;
  }
}
