package dev.triptych.ml.regression;

import dev.triptych.core.data.FeatureStatistics;
import org.apache.commons.math3.special.Erf;

/**
 * The binomial family by link. Each computes log μ and log (1 − μ) from the linear predictor, so
 * that both tails keep their precision.
 */
enum BinomialDeviance implements Deviance {
  LOGIT {
    @Override
    public void evaluate(double label, double predictor, Terms terms) {
      double odds = Math.exp(-Math.abs(predictor));
      double log = Math.log1p(odds);
      double success = (predictor < 0 ? odds : 1) / (1 + odds);
      double failure = (predictor < 0 ? 1 : odds) / (1 + odds);
      terms.loss = loss(label, Math.min(predictor, 0) - log, Math.min(-predictor, 0) - log);
      differentiate(
          label, /* successRate= */ failure, /* failureRate= */ success, failure - success, terms);
    }

    @Override
    public double link(double mean) {
      return Math.log(mean / (1 - mean));
    }
  },

  PROBIT {
    @Override
    public void evaluate(double label, double predictor, Terms terms) {
      double z = Math.abs(predictor);
      double logDensity = -z * z / 2 - LOG_SQRT_2_PI;
      // Where the tail underflows, Laplace's continued fraction has converged after a few terms.
      double logTail =
          z < 35
              ? Math.log(Erf.erfc(z / Math.sqrt(2)) / 2)
              : logDensity - Math.log(z + 1 / (z + 2 / (z + 3 / (z + 4 / z))));
      double logRest = Math.log1p(-Math.exp(logTail));
      double logSuccess = predictor < 0 ? logTail : logRest;
      double logFailure = predictor < 0 ? logRest : logTail;
      terms.loss = loss(label, logSuccess, logFailure);
      differentiate(
          label,
          Math.exp(logDensity - logSuccess),
          Math.exp(logDensity - logFailure),
          -predictor,
          terms);
    }

    @Override
    public double link(double mean) {
      return Math.sqrt(2) * Erf.erfInv(2 * mean - 1);
    }
  },

  CLOGLOG {
    @Override
    public void evaluate(double label, double predictor, Terms terms) {
      double rate = Math.exp(Math.max(-MAX_EXPONENT, Math.min(predictor, MAX_EXPONENT)));
      double odds = Math.expm1(rate);
      terms.loss =
          loss(label, predictor < -MAX_EXPONENT ? predictor : -Math.log1p(1 / odds), -rate);
      differentiate(label, rate / odds, rate, 1 - rate, terms);
    }

    @Override
    public double link(double mean) {
      return Math.log(-Math.log1p(-mean));
    }
  };

  private static final double LOG_SQRT_2_PI = Math.log(2 * Math.PI) / 2;
  private static final double MAX_EXPONENT = 300;

  private static double loss(double label, double logSuccess, double logFailure) {
    if (label <= 0 || label >= 1) {
      return label <= 0 ? -logFailure : -logSuccess;
    }
    return label * (Math.log(label) - logSuccess) + (1 - label) * (Math.log1p(-label) - logFailure);
  }

  /** Takes the derivatives of log μ, −log (1 − μ) and log dμ/dη. */
  private static void differentiate(
      double label, double successRate, double failureRate, double linkRate, Terms terms) {
    double share = Math.max(0, Math.min(label, 1));
    terms.slope = (1 - share) * failureRate - share * successRate;
    terms.information = successRate * failureRate;
    terms.squaredScale = 1;
    terms.differentiate(linkRate, successRate - failureRate);
  }

  @Override
  public double constant(FeatureStatistics labels) {
    return Math.max(SMALLEST_MEAN, Math.min(labels.mean(0), 1 - SMALLEST_MEAN));
  }

  @Override
  public double near(double label, double constant) {
    return (label + 0.5) / 2;
  }

  @Override
  public boolean isCanonical() {
    return this == LOGIT;
  }

  @Override
  public boolean isLogarithmic() {
    return true;
  }

  @Override
  public boolean needsPositivePredictor() {
    return false;
  }
}
