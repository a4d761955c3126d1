package dev.triptych.core.loss;

import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.loss.Loss.LabelKind;

/** log(1 + exp(−ys)), y ∈ {−1, +1}; evaluated without overflow for either sign of the margin. */
public final class LogisticLoss extends NamedLoss {
  /** A product of so many factors of at most 2 cannot overflow. */
  private static final int MAX_FACTORS = 1000;

  public LogisticLoss() {
    super("logistic", LabelKind.BINARY, 0.25);
  }

  @Override
  public double value(double score, double label) {
    double margin = label * score;
    return log1p(Math.exp(-Math.abs(margin))) + Math.max(0, -margin);
  }

  /**
   * Returns log(1 + e) for e in [0, 1] to full relative precision, as 2 artanh(e / (2 + e)). Its
   * series is faster than {@link Math#log}.
   */
  private static double log1p(double e) {
    double twice = e / (1 + e / 2);
    return twice + twice * series(twice * twice / 4);
  }

  /** Returns artanh(x) / x − 1 for z = x². */
  private static double series(double z) {
    double y = (z * z) * (z * z);
    double first = 1.0 / 3 + z * (1.0 / 5 + z * (1.0 / 7 + z * (1.0 / 9)));
    double second = 1.0 / 11 + z * (1.0 / 13 + z * (1.0 / 15 + z * (1.0 / 17)));
    double third = 1.0 / 19 + z * (1.0 / 21 + z * (1.0 / 23 + z * (1.0 / 25)));
    double fourth = 1.0 / 27 + z * (1.0 / 29 + z * (1.0 / 31 + z * (1.0 / 33)));
    return z * (first + y * (second + y * (third + y * fourth)));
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
    // Each loop is short enough for the JIT compiler to vectorize, and has no branch.
    double[] e = derivatives;
    exponentials(scores, labels, length, values, e);
    log1p(e, length, values);
    for (int k = 0; k < length; k++) {
      values[k] += Math.max(0, -labels[k] * scores[k]);
    }
    toDerivatives(scores, labels, length, e);
  }

  /** Takes one logarithm for many examples, because Σ log(1 + e) = log Π (1 + e). */
  @Override
  public double evaluateSum(
      double[] scores, double[] labels, int length, double[] work, double[] derivatives) {
    double[] e = derivatives;
    exponentials(scores, labels, length, work, e);
    for (int k = 0; k < length; k++) {
      work[k] = Math.max(0, -labels[k] * scores[k]);
    }
    double sum = 0;
    for (int from = 0; from < length; from += MAX_FACTORS) {
      // Leaving the 1 out of the product keeps the relative precision of tiny losses.
      double productMinusOne = 0;
      for (int k = from, to = Math.min(length, from + MAX_FACTORS); k < to; k++) {
        productMinusOne = productMinusOne * (1 + e[k]) + e[k];
        sum += work[k];
      }
      sum += productMinusOne > 1 ? Math.log(1 + productMinusOne) : log1p(productMinusOne);
    }
    toDerivatives(scores, labels, length, e);
    return sum;
  }

  /** Sets e to exp(−|ys|). */
  private static void exponentials(
      double[] scores, double[] labels, int length, double[] work, double[] e) {
    for (int k = 0; k < length; k++) {
      e[k] = -Math.abs(labels[k] * scores[k]);
    }
    Kernels.exp(e, length, work);
  }

  /** Replaces the {@link #exponentials} by the derivatives. */
  private static void toDerivatives(double[] scores, double[] labels, int length, double[] e) {
    for (int k = 0; k < length; k++) {
      double oneIfWrong = Math.min(1, labels[k] * scores[k] * -Double.MAX_VALUE);
      e[k] = -labels[k] * Math.max(e[k], oneIfWrong) / (1 + e[k]);
    }
  }

  private static void log1p(double[] e, int length, double[] logs) {
    for (int k = 0; k < length; k++) {
      double twice = e[k] / (1 + e[k] / 2);
      logs[k] = twice * twice / 4;
    }
    for (int k = 0; k < length; k++) {
      logs[k] = series(logs[k]);
    }
    for (int k = 0; k < length; k++) {
      double twice = e[k] / (1 + e[k] / 2);
      logs[k] = twice + twice * logs[k];
    }
  }
}
