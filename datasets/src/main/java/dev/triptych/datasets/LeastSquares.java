package dev.triptych.datasets;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.ExampleGenerator;
import dev.triptych.core.kernel.Fma;
import dev.triptych.core.minimizer.Lbfgs.Evaluation;
import dev.triptych.core.minimizer.NewtonCoordinates;
import java.util.Arrays;
import java.util.stream.LongStream;

/**
 * Minimum of F(w) = (1/2n) Σ (w·x_i − y_i)² + (λ/2)‖w‖² for moderate d, by Newton's method: one
 * step is exact up to rounding, and a second one takes care of that. F is quadratic, so F(w) −
 * F(w*) = ½ gᵀH⁻¹g exactly, g being the gradient at w.
 *
 * @param weights w*
 * @param objective F(w*)
 * @param gap ½ gᵀH⁻¹g, up to rounding
 */
public record LeastSquares(double[] weights, double objective, double gap) {
  private static final int MAX_FEATURES = 4000;
  private static final long ROWS_AT_ONCE = 1024;

  /**
   * Solves; takes O(n d² + d³) and goes through the blocks four times.
   *
   * @throws IllegalArgumentException if d is above 4000, or XᵀX/n + λI is singular
   */
  public static LeastSquares solve(Iterable<ExampleBlock> blocks, double lambda) {
    int d = blocks.iterator().next().numFeatures();
    if (d > MAX_FEATURES) {
      throw new IllegalArgumentException("at most " + MAX_FEATURES + " features, got " + d);
    }
    double[] hessian = new double[d * d];
    double[] x = new double[d];
    long n = 0;
    for (ExampleBlock block : blocks) {
      n += block.numRows();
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
      throw new IllegalArgumentException("the normal equations are singular");
    }
    Evaluation objective = coordinates.of(objective(blocks, n, lambda));
    double[] u = new double[d];
    double[] gradient = new double[d];
    for (int step = 0; step < 2; step++) {
      objective.at(u, gradient);
      Fma.blas().daxpy(d, -1, gradient, 1, u, 1);
    }
    double value = objective.at(u, gradient);
    double gap = 0.5 * Fma.blas().ddot(d, gradient, 1, gradient, 1);
    return new LeastSquares(coordinates.weights(u), value, gap);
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

  /**
   * Of rows 0 to {@code numRows} − 1 of a generator, which are made anew in each pass and never all
   * kept.
   *
   * @throws IllegalArgumentException as for blocks
   */
  public static LeastSquares solve(ExampleGenerator generator, long numRows, double lambda) {
    long numBlocks = (numRows + ROWS_AT_ONCE - 1) / ROWS_AT_ONCE;
    return solve(
        () ->
            LongStream.range(0, numBlocks)
                .mapToObj(
                    b ->
                        generator.rows(b * ROWS_AT_ONCE, Math.min(numRows, (b + 1) * ROWS_AT_ONCE)))
                .iterator(),
        lambda);
  }
}
