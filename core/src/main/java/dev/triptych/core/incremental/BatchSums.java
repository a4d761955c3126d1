package dev.triptych.core.incremental;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.fm.FactorizationMachine;
import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.model.WeightDecay;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Iterator;

/**
 * Sums over a batch after training: its loss at the earlier weights, and at the new ones the
 * Gauss-Newton Hessian. Workers add their parts, which are arrays of {@link #length()}.
 *
 * @param isCoupled whether the off-diagonal entries are needed
 * @param hasGradient whether the gradient is needed
 */
@SuppressWarnings("ArrayRecordComponent")
public record BatchSums(
    Model model, double[] before, double[] weights, boolean isCoupled, boolean hasGradient)
    implements Serializable {
  /** The hinge has no second derivative, so its kink is spread over this distance to each side. */
  private static final double HINGE_WIDTH = 0.5;

  /**
   * The diagonal, the lower triangle in a square if coupled, any gradient, the two parts of the
   * {@link #dispersion}, and the loss.
   */
  public int length() {
    return gradientAt() + (hasGradient ? weights.length : 0) + 3;
  }

  /**
   * Returns the variance of the loss's slope over its curvature, which is 1 for a likelihood that
   * fits. It is NaN for a softmax or a coupled linear model.
   */
  static double dispersion(double[] sums) {
    return sums[sums.length - 3] / sums[sums.length - 2];
  }

  /**
   * Takes the replayed rows out of these sums, and drops the coupling.
   *
   * @param scale of the row weights in the sums
   * @param replayed sums with a gradient, and with the row weights themselves
   * @param unit of the row weights in the result
   */
  double[] without(double[] sums, double scale, double[] replayed, double unit) {
    double[] own = new double[replayed.length];
    System.arraycopy(sums, 0, own, 0, weights.length);
    System.arraycopy(sums, gradientAt(), own, weights.length, hasGradient ? weights.length : 0);
    System.arraycopy(sums, sums.length - 3, own, own.length - 3, 3);
    own[own.length - 3] *= scale;
    Arrays.setAll(own, k -> (scale * own[k] - replayed[k]) / unit);
    own[own.length - 3] /= unit;
    return own;
  }

  int gradientAt() {
    return weights.length * (isCoupled ? 1 + weights.length : 1);
  }

  /** Returns the sums over some blocks. */
  public double[] of(Iterator<ExampleBlock> blocks) {
    double[] sums = new double[length()];
    double[] gradient = new double[hasGradient ? weights.length : 0];
    Model scored =
        model instanceof FactorizationMachine m ? m.withWeightDecay(WeightDecay.NONE) : model;
    while (blocks.hasNext()) {
      ExampleBlock block = blocks.next();
      if (hasGradient) {
        model.addLossGradient(block, weights, 1, gradient);
      }
      if (model instanceof LinearModel linear && !isCoupled) {
        addDiagonal(linear, block, sums);
      } else {
        sums[sums.length - 1] += scored.lossSum(block, before);
        addRows(block, sums);
      }
    }
    System.arraycopy(gradient, 0, sums, gradientAt(), gradient.length);
    return sums;
  }

  /** Works on blocks in column order too. */
  private void addDiagonal(LinearModel linear, ExampleBlock block, double[] sums) {
    int intercept = linear.numFeatures();
    double[] scores = new double[Math.min(block.numRows(), block.rowsAtOnce())];
    for (int from = 0; from < block.numRows(); from += scores.length) {
      int to = Math.min(block.numRows(), from + scores.length);
      block.scores(from, to, before, scores);
      for (int r = from; r < to; r++) {
        double score = scores[r - from] + (linear.hasIntercepts() ? before[intercept] : 0);
        double slope = block.weight(r) * linear.loss().derivative(score, block.label(r));
        sums[sums.length - 3] += slope * slope;
        sums[sums.length - 1] += block.weight(r) * linear.loss().value(score, block.label(r));
      }
      block.scores(from, to, weights, scores);
      for (int r = from; r < to; r++) {
        double score = scores[r - from] + (linear.hasIntercepts() ? weights[intercept] : 0);
        scores[r - from] = block.weight(r) * curvature(linear.loss(), score, block.label(r));
        sums[sums.length - 2] += scores[r - from];
        if (linear.hasIntercepts()) {
          sums[intercept] += scores[r - from];
        }
      }
      block.addSquaredRows(from, to, scores, sums);
    }
  }

  private void addRows(ExampleBlock block, double[] sums) {
    int width = model.parametersPerFeature();
    double[] scores = model instanceof Softmax ? null : model.scores(block, weights);
    double[] earlier =
        model instanceof FactorizationMachine ? model.scores(block, before) : new double[0];
    for (int r = 0; r < block.numRows(); r++) {
      int[] columns = new int[block.rowLength(r)];
      double[] values = new double[columns.length];
      block.copyRow(r, columns, values);
      int[] at = SparseWeights.parameters(model, columns);
      double[] slopes = new double[at.length];
      Arrays.setAll(slopes, k -> k < columns.length * width ? values[k / width] : 1);
      if (scores == null) {
        addClasses(at, slopes, block.weight(r), sums);
      } else if (model instanceof FactorizationMachine machine) {
        toFactorSlopes(machine, at, slopes, block.weight(r), sums);
        double c = block.weight(r) * curvature(machine.loss(), scores[r], block.label(r));
        addOuter(at, slopes, 0, 1, c, sums);
        sums[sums.length - 3] +=
            Math.pow(block.weight(r) * machine.loss().derivative(earlier[r], block.label(r)), 2);
        sums[sums.length - 2] += c;
      } else {
        Loss loss = ((LinearModel) model).loss();
        addOuter(
            at, slopes, 0, 1, block.weight(r) * curvature(loss, scores[r], block.label(r)), sums);
      }
    }
  }

  /** Leaves out the terms between two classes. */
  private void addClasses(int[] at, double[] values, double weight, double[] sums) {
    int numClasses = model.parametersPerFeature();
    double[] odds = new double[numClasses];
    for (int k = 0; k < at.length; k++) {
      odds[k % numClasses] += weights[at[k]] * values[k];
    }
    double largest = Arrays.stream(odds).max().orElseThrow();
    Arrays.setAll(odds, c -> Math.exp(odds[c] - largest));
    double total = Arrays.stream(odds).sum();
    for (int c = 0; c < numClasses; c++) {
      double p = odds[c] / total;
      addOuter(at, values, c, numClasses, weight * p * (1 - p), sums);
    }
  }

  /** Turns feature values into the score's derivatives, and adds the weight decay's curvature. */
  private void toFactorSlopes(
      FactorizationMachine machine, int[] at, double[] values, double weight, double[] sums) {
    int width = machine.parametersPerFeature();
    int end = machine.hasIntercept() ? at.length - 1 : at.length;
    for (int slot = 0; slot < width; slot++) {
      boolean isFactor = slot > 0 || !machine.hasLinear();
      double decay =
          isFactor ? machine.weightDecay().ofFactors() : machine.weightDecay().ofLinear();
      double total = 0;
      for (int k = slot; k < end; k += width) {
        total += weights[at[k]] * values[k];
        sums[at[k]] += weight * decay * values[k] * values[k];
      }
      for (int k = slot; isFactor && k < end; k += width) {
        values[k] *= total - weights[at[k]] * values[k];
      }
    }
  }

  private void addOuter(
      int[] at, double[] slopes, int first, int step, double scale, double[] sums) {
    for (int k = first; k < at.length; k += step) {
      double scaled = scale * slopes[k];
      sums[at[k]] += scaled * slopes[k];
      int row = (1 + at[k]) * weights.length;
      for (int other = first; isCoupled && other < k; other += step) {
        sums[row + at[other]] += scaled * slopes[other];
      }
    }
  }

  private static double curvature(Loss loss, double score, double label) {
    return loss.name().equals("hinge")
        ? (loss.derivative(score + HINGE_WIDTH, label)
                - loss.derivative(score - HINGE_WIDTH, label))
            / (2 * HINGE_WIDTH)
        : loss.curvature(score, label);
  }
}
