package dev.triptych.datasets;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.ExampleGenerator;
import dev.triptych.core.kernel.Fma;
import dev.triptych.core.minimizer.Lbfgs.Evaluation;
import dev.triptych.core.minimizer.NewtonCoordinates;
import java.util.Arrays;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Minimum of F(w) = (1/2n) Σ (w·x_i − y_i)² + (λ/2)‖w‖² for moderate d, by Newton's method: one
 * step is exact up to rounding, and a second one takes care of that.
 *
 * @param weights w*
 * @param objective F(w*)
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
record LeastSquares(double[] weights, double objective) {
  private static final long ROWS_AT_ONCE = 1024;

  /**
   * Solves for the first n rows in O(n d² + d³). They are made anew in each of four passes.
   *
   * @return null if XᵀX/n + λI is singular, or nearly so
   */
  static @Nullable LeastSquares solve(ExampleGenerator generator, long n, double lambda) {
    Iterable<ExampleBlock> blocks =
        () ->
            LongStream.iterate(0, from -> from < n, from -> from + ROWS_AT_ONCE)
                .mapToObj(from -> generator.rows(from, Math.min(n, from + ROWS_AT_ONCE)))
                .iterator();
    int d = generator.numFeatures();
    double[] hessian = new double[d * d];
    double[] x = new double[d];

    for (ExampleBlock block : blocks) {

      for (int r = 0; r < block.numRows(); r++) {
        Arrays.fill(x, 0);
        block.addRow(r, 1, x);
        Fma.blas().dsyr("U", d, 1, x, 1, hessian, d);
      }
    }
    Fma.blas().dscal(d * d, 1.0 / n, hessian, 1);
    for (int j = 0; j < d; j++) {
      hessian[j * d + j] += lambda;
    }
    NewtonCoordinates coordinates = NewtonCoordinates.of(d, hessian);
    if (coordinates == null) {
      return null;
    }
    Evaluation objective = coordinates.of(objective(blocks, n, lambda));
    double[] u = new double[d];
    double[] gradient = new double[d];
    for (int step = 0; step < 2; step++) {
      objective.at(u, gradient);
      Fma.blas().daxpy(d, -1, gradient, 1, u, 1);
    }
    return new LeastSquares(coordinates.weights(u), objective.at(u, gradient));
  }

  private static Evaluation objective(Iterable<ExampleBlock> blocks, long n, double lambda) {
    return (weights, gradient) -> {
      Arrays.setAll(gradient, j -> lambda * weights[j]);
      double squares = 0;
      for (ExampleBlock block : blocks) {
        for (int r = 0; r < block.numRows(); r++) {
          double residual = block.dot(r, weights) - block.label(r);
          squares += residual * residual;
          block.addRow(r, residual / n, gradient);
        }
      }
      double norm = Fma.blas().ddot(weights.length, weights, 1, weights, 1);
      return squares / (2 * n) + 0.5 * lambda * norm;
    };
  }
}
