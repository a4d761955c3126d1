package dev.triptych.ml.regression;

import dev.triptych.core.data.ExampleBlock;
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
  static double[] shortest(double[] coefficients, double[][] free, double[] weights) {
    LeastSquaresSums products = new LeastSquaresSums(free.length);
    double[] overlaps = new double[free.length];
    for (int j = 0; j < coefficients.length; j++) {
      ExampleBlock row = row(free, j);
      products.add(row, 0, weights[j]);
      row.addRow(0, weights[j] * coefficients[j], overlaps);
    }
    double[] excess = new PivotedCholesky(free.length, products.finish()).solve(overlaps);
    double[] shortest = coefficients.clone();
    for (int k = 0; k < free.length; k++) {
      Kernels.axpy(-excess[k], free[k], 0, shortest, 0, shortest.length);
    }
    return shortest;
  }

  private static ExampleBlock row(double[][] free, int j) {
    int[] stored = IntStream.range(0, free.length).filter(k -> free[k][j] != 0).toArray();
    double[] values = Arrays.stream(stored).mapToDouble(k -> free[k][j]).toArray();
    return ExampleBlock.sparse(
        free.length, new double[1], new int[] {0, stored.length}, stored, values);
  }
}
