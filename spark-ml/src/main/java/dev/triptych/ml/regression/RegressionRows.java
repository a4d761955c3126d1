package dev.triptych.ml.regression;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import java.io.Serializable;
import java.util.Iterator;

/**
 * The training rows as the direct solvers see them: statistics, and sums over all blocks.
 *
 * @param numFeatures without the offset, which is a further column if the rows have one
 * @param numBands of a matrix, each of which takes a pass
 */
record RegressionRows(
    int numFeatures,
    FeatureStatistics columns,
    FeatureStatistics labels,
    int numBands,
    Summation summation) {

  /** Sums something over some of the blocks. */
  interface Pass extends Serializable {
    double[] over(DerivedColumns derived, Iterator<ExampleBlock> blocks);
  }

  /** Runs a pass over all blocks, and adds up its results, which have the given length. */
  interface Summation {
    double[] sum(DerivedColumns derived, Pass pass, int length);
  }

  boolean hasOffsets() {
    return columns.numFeatures() > numFeatures;
  }

  /** Returns the root mean square of a feature, or 1 for the intercept, which follows them. */
  double magnitude(int column) {
    return column == numFeatures ? 1 : Math.hypot(columns.mean(column), deviation(column));
  }

  /** Returns the largest term of any row's score, with the features centered. */
  double largestTerm(double[] coefficients) {
    double mean = coefficients[numFeatures];
    double largest = 0;
    for (int j = 0; j < numFeatures; j++) {
      mean += coefficients[j] * columns.mean(j);
      double range = Math.max(columns.max(j) - columns.mean(j), columns.mean(j) - columns.min(j));
      largest = Math.max(largest, Math.abs(coefficients[j]) * range);
    }
    return Math.max(largest, Math.abs(mean));
  }

  /** Returns the population standard deviation, by which MLlib's direct solvers standardize. */
  double deviation(int feature) {
    return Math.sqrt(columns.variance(feature));
  }
}
