package dev.triptych.core.loss;

import dev.triptych.core.loss.Loss.LabelKind;

/** log(1 + exp(−ys)), y ∈ {−1, +1}; evaluated without overflow for either sign of the margin. */
public final class LogisticLoss extends NamedLoss {
  public LogisticLoss() {
    super("logistic", LabelKind.BINARY, 0.25);
  }

  @Override
  public double value(double score, double label) {
    double margin = label * score;
    return log1p(Math.exp(-Math.abs(margin))) + Math.max(0, -margin);
  }

  /** Kahan's log1p; Math.log1p has no machine code of its own. */
  private static double log1p(double e) {
    double onePlus = 1 + e;
    return onePlus == 1 ? e : Math.log(onePlus) * (e / (onePlus - 1));
  }

  @Override
  public double derivative(double score, double label) {
    double margin = label * score;
    if (margin > 0) {
      double e = Math.exp(-margin);
      return -label * e / (1 + e);
    }
    return -label / (1 + Math.exp(margin));
  }

  /** One exponential and one logarithm an example, log(1 + e) to full relative precision. */
  @Override
  public void evaluate(
      double[] scores, double[] labels, int length, double[] values, double[] derivatives) {
    for (int k = 0; k < length; k++) {
      double label = labels[k];
      double margin = label * scores[k];
      double e = Math.exp(-Math.abs(margin));

      // Without branches, because the margin's sign is unpredictable.
      values[k] = log1p(e) + Math.max(0, -margin);
      derivatives[k] = -label * Math.max(e, Math.copySign(1, -margin)) / (1 + e);
    }
  }
}
