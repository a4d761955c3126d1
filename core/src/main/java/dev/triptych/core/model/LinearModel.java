package dev.triptych.core.model;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.HuberLoss;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.Loss.LabelKind;

/**
 * Score s = Σ_j w_j x_j (+ b). Weights: w_0..w_{d−1}, then b when there is an intercept. The
 * intercept is not penalized.
 *
 * @param hasIntercepts whether there is b
 */
public record LinearModel(Loss loss, int numFeatures, boolean hasIntercepts)
    implements Standardizable {
  /** Rows that are scored in one loop, so that their cache misses overlap. */
  private static final int ROWS_PER_PHASE = 256;

  @Override
  public int numParameters() {
    return hasIntercepts ? numFeatures + 1 : numFeatures;
  }

  @Override
  public double score(ExampleBlock block, int row, double[] weights) {
    double score = block.dot(row, weights);
    return hasIntercepts ? score + weights[numFeatures] : score;
  }

  @Override
  public double lossSum(ExampleBlock block, double[] weights) {
    double sum = 0;
    int numRows = block.numRows();
    if (block.isDense()) {
      for (int r = 0; r < numRows; r++) {
        sum += block.weight(r) * loss.value(score(block, r, weights), block.label(r));
      }
      return sum;
    }
    double[] scores = new double[Math.min(numRows, block.rowsAtOnce())];
    double offset = hasIntercepts ? weights[numFeatures] : 0;
    for (int from = 0; from < numRows; from += scores.length) {
      int to = Math.min(numRows, from + scores.length);
      block.scores(from, to, weights, scores);
      for (int r = from; r < to; r++) {
        sum += block.weight(r) * loss.value(scores[r - from] + offset, block.label(r));
      }
    }
    return sum;
  }

  @Override
  public void addGradient(
      ExampleBlock block,
      int[] rows,
      int from,
      int to,
      double[] weights,
      double scale,
      double[] gradient) {
    double interceptGradient = 0;
    double[] slopes = new double[Math.min(to - from, ROWS_PER_PHASE)];
    for (int start = from; start < to; start += slopes.length) {
      int length = Math.min(slopes.length, to - start);
      for (int k = 0; k < length; k++) {
        slopes[k] = score(block, rows[start + k], weights);
      }
      for (int k = 0; k < length; k++) {
        int row = rows[start + k];
        slopes[k] = scale * block.weight(row) * loss.derivative(slopes[k], block.label(row));
        interceptGradient += slopes[k];
      }
      for (int k = 0; k < length; k++) {
        if (slopes[k] != 0) {
          block.addRow(rows[start + k], slopes[k], gradient);
        }
      }
    }
    if (hasIntercepts) {
      gradient[numFeatures] += interceptGradient;
    }
  }

  @Override
  public double addLossGradient(
      ExampleBlock block, double[] weights, double scale, double[] gradient) {
    int numRows = block.numRows();
    // The scores of a tile, which its slopes then replace.
    double[] tile = new double[Math.min(numRows, block.rowsAtOnce())];
    int phase = Math.min(tile.length, ROWS_PER_PHASE);
    double[] scores = new double[phase];
    double[] labels = new double[phase];
    double[] values = new double[phase];
    double[] derivatives = new double[phase];
    double offset = hasIntercepts ? weights[numFeatures] : 0;
    double sum = 0;
    double interceptGradient = 0;
    for (int from = 0; from < numRows; from += tile.length) {
      int to = Math.min(numRows, from + tile.length);
      block.scores(from, to, weights, tile);
      for (int start = from; start < to; start += phase) {
        int length = Math.min(phase, to - start);
        for (int k = 0; k < length; k++) {
          scores[k] = tile[start - from + k] + offset;
          labels[k] = block.label(start + k);
        }
        if (block.hasWeights()) {
          loss.evaluate(scores, labels, length, values, derivatives);
          for (int k = 0; k < length; k++) {
            sum += block.weight(start + k) * values[k];
          }
        } else {
          sum += loss.evaluateSum(scores, labels, length, values, derivatives);
        }
        for (int k = 0; k < length; k++) {
          double slope = derivatives[k] * (scale * block.weight(start + k));
          interceptGradient += slope;
          tile[start - from + k] = slope;
        }
      }
      block.addRows(from, to, tile, gradient);
    }
    if (hasIntercepts) {
      gradient[numFeatures] += interceptGradient;
    }
    return sum;
  }

  @Override
  public LabelKind labelKind() {
    return loss.labelKind();
  }

  @Override
  public double curvatureBound(double squaredNorm) {
    return loss.curvatureBound() * (hasIntercepts ? squaredNorm + 1 : squaredNorm);
  }

  @Override
  public LinearModel withNumFeatures(int newNumFeatures) {
    return new LinearModel(loss, newNumFeatures, hasIntercepts);
  }

  @Override
  public boolean isAffine() {
    return true;
  }

  @Override
  public Model inLabelUnit(double unit) {
    return loss instanceof HuberLoss huber
        ? new LinearModel(new HuberLoss(huber.noise() / unit), numFeatures, hasIntercepts)
        : this;
  }
}
