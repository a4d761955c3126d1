package dev.triptych.core.model;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.data.ExampleBlock;

/**
 * The loss and gradient of a linear or softmax model in three stages: scores, their derivatives,
 * and the gradient. Only the first and last read features. A row's P scores start at {@code at}.
 */
public record AffineScores(Model model) {
  public AffineScores {
    check(supports(model), "expected a linear or softmax model, got %s", model);
  }

  /** Returns true if the loss depends on the features only through affine scores. */
  public static boolean supports(Model model) {
    return model instanceof LinearModel || model instanceof Softmax;
  }

  /** Writes a row's scores, intercepts included. */
  public void compute(ExampleBlock block, int row, double[] weights, double[] scores, int at) {
    if (model instanceof LinearModel linear) {
      scores[at] = linear.score(block, row, weights);
      return;
    }
    int width = model.parametersPerFeature();
    for (int p = 0; p < width; p++) {
      scores[at + p] = model.hasIntercepts() ? weights[model.numFeatureParameters() + p] : 0;
    }
    block.addProducts(row, weights, width, scores, at);
  }

  /**
   * Replaces the scores of consecutive examples by the derivatives of their weighted losses.
   *
   * @return the sum of the weighted losses
   */
  public double differentiate(double[] scores, double[] labels, double[] exampleWeights) {
    double sum = 0;
    if (model instanceof LinearModel linear) {
      double[] losses = new double[labels.length];
      linear.loss().evaluate(scores.clone(), labels, labels.length, losses, scores);
      for (int i = 0; i < labels.length; i++) {
        sum += exampleWeights[i] * losses[i];
        scores[i] *= exampleWeights[i];
      }
      return sum;
    }
    int width = model.parametersPerFeature();
    for (int i = 0; i < labels.length; i++) {
      double weight = exampleWeights[i];
      sum += weight * LogSumExp.toDerivatives(scores, i * width, width, (int) labels[i], weight);
    }
    return sum;
  }

  /** Adds a row's gradient, given the derivatives with respect to its scores. */
  public void addGradient(
      ExampleBlock block, int row, double[] derivatives, int at, double[] gradient) {
    int width = model.parametersPerFeature();
    if (width == 1) {
      block.addRow(row, derivatives[at], gradient);
    } else {
      block.addOuter(row, derivatives, at, width, gradient);
    }
    for (int p = 0; p < width && model.hasIntercepts(); p++) {
      gradient[model.numFeatureParameters() + p] += derivatives[at + p];
    }
  }
}
