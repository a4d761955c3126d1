package dev.triptych.core.model;

import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.minimizer.Evaluation;
import dev.triptych.core.minimizer.Lbfgs;
import dev.triptych.core.minimizer.Minimum;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.minimizer.Watcher;
import java.util.Arrays;

/**
 * The optimal objective of a linear model on a sample, without and with an intercept. Both are
 * fitted: features with a large mean stand in for an intercept, so its gradient alone shows little.
 */
public record InterceptGain(double without, double with, int numRows) {
  private static final StopRule RULE = new StopRule(100, 1e-7);
  private static final double MIN_RELATIVE_GAIN = 0.01;

  /** One more parameter gains about 1/n by chance; this multiple of it is significant. */
  private static final double SIGNIFICANCE = 10;

  /** Fits a linear or softmax model that has no intercept, with an L2 penalty. */
  public static InterceptGain of(Model model, double lambda, ExampleBlock sample) {
    ExampleBlock rows = sample.isDense() ? sample : CompactBlock.of(sample).rows();
    double[] factors = new double[rows.numFeatures()];
    for (int r = 0; r < rows.numRows(); r++) {
      for (int k = 0; k < rows.rowLength(r); k++) {
        factors[rows.columnAt(r, k)] += Math.pow(rows.valueAt(r, k), 2) / rows.numRows();
      }
    }
    Arrays.setAll(factors, j -> factors[j] > 0 ? 1 / Math.sqrt(factors[j] + lambda) : 1);
    ExampleBlock scaled = rows.scaleColumns(factors);
    Model plain = model.withNumFeatures(rows.numFeatures());
    // Both continue from the same point, so that slow convergence favors neither.
    double[] start = fit(plain, lambda, scaled, factors, new double[0]).weights();
    return new InterceptGain(
        fit(plain, lambda, scaled, factors, start).value(),
        fit(FittedModel.withIntercepts(plain), lambda, scaled, factors, start).value(),
        rows.numRows());
  }

  private static Minimum fit(
      Model model, double lambda, ExampleBlock rows, double[] factors, double[] start) {
    Evaluation objective =
        (weights, gradient) -> {
          Arrays.fill(gradient, 0);
          double value =
              model.addLossGradient(rows, weights, 1.0 / rows.numRows(), gradient) / rows.numRows();
          for (int p = 0; p < model.numPenalized(); p++) {
            double factor = factors[p / model.parametersPerFeature()];
            double slope = lambda * factor * factor * weights[p];
            gradient[p] += slope;
            value += slope * weights[p] / 2;
          }
          return value;
        };
    return new Lbfgs(10)
        .minimize(objective, Arrays.copyOf(start, model.numParameters()), RULE, Watcher.NOBODY);
  }

  /** Returns whether the gain is both large enough to matter and too large for chance. */
  public boolean isClear() {
    return without - with > Math.abs(without) * Math.max(MIN_RELATIVE_GAIN, SIGNIFICANCE / numRows);
  }
}
