package dev.triptych.core.family.linear;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Standardizable;

/**
 * The loss and gradient of a linear or softmax model in three stages: scores, their derivatives,
 * and the gradient. Only the first and last read features. Each row has P scores, from {@code at}
 * on.
 */
public record AffineScores(Model model) {
  public AffineScores {
    check(supports(model), "expected a linear or softmax model, got %s", model);
  }

  /** Returns true if the loss depends on the features only through affine scores. */
  public static boolean supports(Model model) {
    return model instanceof Standardizable known && known.isAffine();
  }

  /** Writes the scores of the rows from..to, intercepts included, into zeros. */
  public void compute(
      ExampleBlock block, int from, int to, double[] weights, double[] scores, int at) {
    int width = model.parametersPerFeature();
    if (width == 1) {
      inTiles(
          block,
          from,
          to,
          (first, end, tile) -> {
            block.scores(first, end, weights, tile);
            System.arraycopy(tile, 0, scores, at + first - from, end - first);
          });
    }
    for (int row = from, i = at; row < to; row++, i += width) {
      if (width > 1) {
        block.addProducts(row, weights, width, scores, i);
      }
      for (int p = 0; p < width && model.hasIntercepts(); p++) {
        scores[i + p] += weights[model.numFeatureParameters() + p];
      }
    }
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
      sum += weight * Softmax.toDerivatives(scores, i * width, width, (int) labels[i], weight);
    }
    return sum;
  }

  /** Adds the gradient of the rows from..to, given the derivatives for their scores. */
  public void addGradient(
      ExampleBlock block, int from, int to, double[] derivatives, int at, double[] gradient) {
    int width = model.parametersPerFeature();
    if (width == 1) {
      inTiles(
          block,
          from,
          to,
          (first, end, tile) -> {
            System.arraycopy(derivatives, at + first - from, tile, 0, end - first);
            block.addRows(first, end, tile, gradient);
          });
    }
    for (int row = from, i = at; row < to; row++, i += width) {
      if (width > 1) {
        block.addOuter(row, derivatives, i, width, gradient);
      }
      for (int p = 0; p < width && model.hasIntercepts(); p++) {
        gradient[model.numFeatureParameters() + p] += derivatives[i + p];
      }
    }
  }

  private interface TileAction {
    void apply(int first, int end, double[] tile);
  }

  /** Tiles are aligned with the block's own, which it may hold in column order. */
  private static void inTiles(ExampleBlock block, int from, int to, TileAction action) {
    int size = block.rowsAtOnce();
    double[] tile = new double[Math.min(size, to - from)];
    for (int first = from, end; first < to; first = end) {
      end = Math.min(to, (first / size + 1) * size);
      action.apply(first, end, tile);
    }
  }
}
