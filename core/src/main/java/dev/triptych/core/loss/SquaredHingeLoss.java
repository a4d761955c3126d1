package dev.triptych.core.loss;

/** max(0, 1 − ys)², y ∈ {−1, +1}. */
final class SquaredHingeLoss extends NamedLoss {
  SquaredHingeLoss() {
    super("squared-hinge", LabelKind.BINARY, 2);
  }

  @Override
  public double value(double score, double label) {
    double slack = Math.max(0, 1 - label * score);
    return slack * slack;
  }

  @Override
  public double derivative(double score, double label) {
    return -2 * label * Math.max(0, 1 - label * score);
  }
}
