package dev.triptych.datasets;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.ExampleGenerator;
import dev.triptych.core.kernel.MatrixRows;
import dev.triptych.core.kernel.NormalEquations;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;

/**
 * Minimum of F(w) = (1/2n) Σ (w·x_i − y_i)² + (λ/2)‖w‖² for moderate d.
 *
 * @param weights w*
 * @param objective F(w*)
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record LeastSquares(double[] weights, double objective) {
  private static final long ROWS_AT_ONCE = 1024;

  /**
   * Solves for the first n dense rows in O(n d² + d³). They are made anew in each of two passes.
   */
  static LeastSquares solve(ExampleGenerator generator, long n, double lambda) {
    int d = generator.numFeatures();
    NormalEquations equations = new NormalEquations(d);
    MatrixRows row = new MatrixRows();
    row.resize(1);
    row.first[0] = 1;
    double[] x = new double[d];
    int[] columns = new int[d];
    for (long from = 0; from < n; from += ROWS_AT_ONCE) {
      ExampleBlock block = generator.rows(from, Math.min(n, from + ROWS_AT_ONCE));
      for (int r = 0; r < block.numRows(); r++) {
        block.copyRow(r, columns, x);
        row.second[0] = block.label(r);
        equations.add(x, row, d);
      }
    }
    equations.addToDiagonal(0, d, (double) n * lambda);
    double[] weights = new double[d];
    equations.solve(weights);
    Objective objective = new Objective(new LinearModel(new SquaredLoss(), d, false), lambda);
    double lossSum = 0;
    for (long from = 0; from < n; from += ROWS_AT_ONCE) {
      lossSum +=
          objective
              .model()
              .lossSum(generator.rows(from, Math.min(n, from + ROWS_AT_ONCE)), weights);
    }
    return new LeastSquares(weights, objective.value(lossSum, n, weights));
  }
}
