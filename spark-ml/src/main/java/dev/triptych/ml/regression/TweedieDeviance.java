package dev.triptych.ml.regression;

import dev.triptych.core.data.FeatureStatistics;

/**
 * The families with variance μ^p and link μ^q, where q = 0 is the logarithm. They include Gaussian
 * (p = 0), Poisson (1) and gamma (2).
 *
 * @param floor replaces labels of 0, which makes their loss a barrier against a mean of 0
 */
record TweedieDeviance(double variancePower, double linkPower, double floor) implements Deviance {
  /** Keeps the powers of a mean finite while it approaches a label of 0. */
  private static final double MIN_LOG_MEAN = -600;

  TweedieDeviance(double variancePower, double linkPower) {
    this(variancePower, linkPower, 0);
  }

  @Override
  public Deviance withBarrier(double smallestLabel) {
    return variancePower < 1 ? this : new TweedieDeviance(variancePower, linkPower, smallestLabel);
  }

  @Override
  public void evaluate(double observed, double predictor, Terms terms) {
    double label = observed == 0 ? floor : observed;
    if (label == 0 && variancePower == 1 && linkPower == 0.5) {
      // The loss η² is smooth at 0, and the model predicts the same for both signs.
      terms.set(predictor * predictor, 2 * predictor, 2);
      terms.information = 4;
      return;
    }
    if (predictor <= 0 && needsPositivePredictor()) {
      boolean isExact = predictor == 0 && label == 0 && linkPower > 0;
      terms.set(isExact ? 0 : Double.POSITIVE_INFINITY, 0, 0);
      return;
    }
    double mean =
        linkPower != 0
            ? power(predictor, 1 / linkPower)
            : Math.exp(label == 0 ? Math.max(predictor, MIN_LOG_MEAN) : predictor);
    double logSlope = linkPower == 0 ? 1 : 1 / (linkPower * predictor);
    double meanOverVariance = power(mean, 1 - variancePower);
    terms.loss = loss(label, mean, meanOverVariance);
    terms.slope = (mean - label) * meanOverVariance * logSlope;
    terms.information = mean * meanOverVariance * logSlope * logSlope;
    terms.squaredScale = predictor * predictor + (linkPower == 0 ? 1 : 0);
    terms.differentiate((1 - linkPower) * logSlope, variancePower * logSlope);
  }

  /** Returns half the unit deviance of a mean. */
  double loss(double label, double mean) {
    return loss(label, mean, power(mean, 1 - variancePower));
  }

  private double loss(double label, double mean, double meanOverVariance) {
    if (variancePower == 0) {
      return (label - mean) * (label - mean) / 2;
    } else if (label == 0) {
      return mean * meanOverVariance / (2 - variancePower);
    }
    double ratio = label / mean;
    double log = Math.log(ratio);
    return meanOverVariance
        * (label * boxCox(ratio, log, 1 - variancePower)
            - mean * boxCox(ratio, log, 2 - variancePower));
  }

  /** Returns (x^k − 1) / k, without cancellation for small k. */
  private static double boxCox(double x, double log, double k) {
    return k == 0 ? log : Math.abs(k) == 1 ? (power(x, k) - 1) * k : Math.expm1(k * log) / k;
  }

  private static double power(double x, double k) {
    return k == 0 ? 1 : k == 1 ? x : k == -1 ? 1 / x : Math.pow(x, k);
  }

  @Override
  public double link(double mean) {
    return linkPower == 0 ? Math.log(mean) : power(mean, linkPower);
  }

  @Override
  public double constant(FeatureStatistics labels) {
    return isValid(labels.mean(0))
        ? labels.mean(0)
        : Math.max(Math.sqrt(labels.meanSquaredNorm()), SMALLEST_MEAN);
  }

  @Override
  public double near(double label, double constant) {
    return isValid(label) ? label : constant / 2;
  }

  private boolean isValid(double mean) {
    return mean > 0 || (mean < 0 && allowsNegativeMeans());
  }

  private boolean allowsNegativeMeans() {
    return variancePower == 0 && Math.abs(linkPower) == 1;
  }

  @Override
  public boolean isCanonical() {
    return linkPower == 1 - variancePower;
  }

  @Override
  public boolean isLogarithmic() {
    return linkPower == 0;
  }

  @Override
  public boolean needsPositivePredictor() {
    return linkPower != 0 && !allowsNegativeMeans();
  }
}
