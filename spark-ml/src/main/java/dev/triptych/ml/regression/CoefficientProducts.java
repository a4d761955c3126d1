package dev.triptych.ml.regression;

import static dev.triptych.ml.regression.PivotedCholesky.indexOf;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.linear.LeastSquaresSums;
import java.util.Arrays;
import java.util.stream.IntStream;

/** Sums the Gram matrix of coefficient vectors, each of whose coefficients acts as a row. */
final class CoefficientProducts {
  /** The sums then take a small share of the matrix's memory. */
  private static final int NUM_BANDS = 8;

  private CoefficientProducts() {}

  /**
   * Adds factor · Σ weight · a · b for each pair of vectors a and b to an upper triangle.
   *
   * @param positions of the vectors in the matrix
   */
  static void add(
      double[][] vectors, double[] weights, double factor, int[] positions, double[] matrix) {
    int[] bands = LeastSquaresSums.bands(vectors.length, NUM_BANDS);
    for (int k = 1; k < bands.length; k++) {
      LeastSquaresSums sums = new LeastSquaresSums(vectors.length, bands[k - 1], bands[k]);
      for (int j = 0; j < weights.length; j++) {
        sums.add(row(vectors, j), 0, weights[j]);
      }
      double[] band = sums.finish();
      for (int b = bands[k - 1], at = 0; b < bands[k]; b++) {
        for (int a = 0; a <= b; a++) {
          matrix[indexOf(positions[a], positions[b])] += factor * band[at++];
        }
      }
    }
  }

  private static ExampleBlock row(double[][] vectors, int j) {
    int[] stored = IntStream.range(0, vectors.length).filter(k -> vectors[k][j] != 0).toArray();
    double[] values = Arrays.stream(stored).mapToDouble(k -> vectors[k][j]).toArray();
    return ExampleBlock.sparse(
        vectors.length, new double[1], new int[] {0, stored.length}, stored, values);
  }
}
