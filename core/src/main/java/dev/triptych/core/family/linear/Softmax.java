package dev.triptych.core.family.linear;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Standardizable;
import dev.triptych.core.plan.ModelFamily;
import java.util.Arrays;

/**
 * Multinomial logistic regression over K classes: ℓ = log Σ_k exp(s_k) − s_y with scores s_k =
 * w_k·x (+ b_k). Weights: those of feature j for all classes at [jK, (j+1)K), then the K
 * intercepts, which are not penalized. Not pivoted: a constant added to all scores changes nothing
 * but the penalty.
 *
 * @param numClasses K, at least 2
 * @param hasIntercepts whether there are b_k
 */
public record Softmax(int numClasses, int numFeatures, boolean hasIntercepts)
    implements Standardizable, ModelFamily.Member {
  /**
   * @throws IllegalArgumentException for less than two classes, or more weights than an array holds
   */
  public Softmax {
    check(numClasses >= 2, "softmax needs at least 2 classes, got %s", numClasses);
    Model.requireArray((long) numClasses * (numFeatures + 1L));
  }

  @Override
  public int parametersPerFeature() {
    return numClasses;
  }

  @Override
  public int numParameters() {
    return numClasses * (hasIntercepts ? numFeatures + 1 : numFeatures);
  }

  @Override
  public LabelKind labelKind() {
    return LabelKind.CLASS;
  }

  /** The most probable class; the first of equals. */
  @Override
  public double score(ExampleBlock block, int row, double[] weights) {
    double[] scores = new double[numClasses];
    scores(block, row, weights, scores, 0);
    return largest(scores, 0, numClasses);
  }

  /** Writes the K scores of a row from {@code scores[at]} on. */
  void scores(ExampleBlock block, int row, double[] weights, double[] scores, int at) {
    if (hasIntercepts) {
      System.arraycopy(weights, numClasses * numFeatures, scores, at, numClasses);
    } else {
      Arrays.fill(scores, at, at + numClasses, 0);
    }
    block.addProducts(row, weights, numClasses, scores, at);
  }

  @Override
  public double lossSum(ExampleBlock block, double[] weights) {
    return new SoftmaxPass(this, block, null, weights).run(0, block.numRows(), 0, null);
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
    new SoftmaxPass(this, block, rows, weights).run(from, to, scale, gradient);
  }

  @Override
  public double addLossGradient(
      ExampleBlock block, double[] weights, double scale, double[] gradient) {
    return new SoftmaxPass(this, block, null, weights).run(0, block.numRows(), scale, gradient);
  }

  /** The Hessian of log Σ exp is diag(p) − ppᵀ ≤ ½ (Böhning 1992). */
  @Override
  public double curvatureBound(double squaredNorm) {
    return 0.5 * (hasIntercepts ? squaredNorm + 1 : squaredNorm);
  }

  @Override
  public Softmax withNumFeatures(int newNumFeatures) {
    return new Softmax(numClasses, newNumFeatures, hasIntercepts);
  }

  @Override
  public boolean isAffine() {
    return true;
  }

  @Override
  public ModelFamily family() {
    return new LinearFamily(this, null);
  }

  /** Returns the k with the largest score, the first of equals. */
  public static int largest(double[] scores, int at, int count) {
    int largest = 0;
    for (int k = 1; k < count; k++) {
      if (scores[at + k] > scores[at + largest]) {
        largest = k;
      }
    }
    return largest;
  }

  /** Sets scores[at + k] ← factor · (p_k − [k = label]); returns the loss −log p_label. */
  public static double toDerivatives(double[] scores, int at, int count, int label, double factor) {
    double most = scores[at + largest(scores, at, count)];
    double ofLabel = scores[at + label] - most;
    double sum = 0;
    for (int k = at; k < at + count; k++) {
      scores[k] = Math.exp(scores[k] - most);
      sum += scores[k];
    }
    double share = factor / sum;
    for (int k = at; k < at + count; k++) {
      scores[k] *= share;
    }
    scores[at + label] -= factor;
    return Math.log(sum) - ofLabel;
  }
}
