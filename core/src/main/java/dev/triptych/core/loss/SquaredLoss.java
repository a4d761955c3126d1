package dev.triptych.core.loss;

import dev.triptych.core.loss.Loss.LabelKind;

/** ½(s − y)², y real. */
public final class SquaredLoss extends NamedLoss {
  public SquaredLoss() {
    super("linear", LabelKind.REAL, 1);
  }

  @Override
  public double value(double score, double label) {
    double residual = score - label;
    return 0.5 * residual * residual;
  }

  @Override
  public double derivative(double score, double label) {
    return score - label;
  }

  @Override
  public double curvature(double score, double label) {
    return 1;
  }
}
