package dev.triptych.ml.regression;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The result of a direct solver.
 *
 * @param weights the coefficients, and then the intercept or 0
 * @param variances of the weights for a dispersion of 1; empty if there are no standard errors
 * @param objectives at the start and after each iteration
 * @param warning why the weights may not be the optimum
 */
@SuppressWarnings("ArrayRecordComponent")
record Estimate(
    double[] weights, double[] variances, double[] objectives, @Nullable String warning) {

  double[] coefficients() {
    return Arrays.copyOf(weights, weights.length - 1);
  }

  double intercept() {
    return weights[weights.length - 1];
  }

  int numIterations() {
    return objectives.length - 1;
  }

  /** Returns the variances as MLlib's summaries take them. */
  double[] inverseDiagonal() {
    return variances.length == 0 ? new double[] {0} : variances;
  }
}
