package dev.triptych.ml.sweep;

import dev.triptych.ml.ModeParams;
import dev.triptych.ml.classification.LinearSVC;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.regression.GeneralizedLinearRegression;
import dev.triptych.ml.regression.LinearRegression;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.classification.LinearSVCModel;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionModel;
import org.apache.spark.ml.regression.LinearRegressionModel;

/** A convex estimator of the sweep. */
enum ConvexSubject {
  LOGISTIC,
  SVC,
  LINEAR,
  POISSON,
  GAMMA,
  TWEEDIE;

  boolean hasClasses() {
    return this == LOGISTIC || this == SVC;
  }

  Estimator<?> estimator(String mode, double regParam) {
    GeneralizedLinearRegression generalized = new GeneralizedLinearRegression();
    Estimator<?> estimator =
        switch (this) {
          case LOGISTIC -> new LogisticRegression();
          case SVC -> new LinearSVC();
          case LINEAR -> new LinearRegression();
          case POISSON -> generalized.setFamily("poisson");
          case GAMMA -> generalized.setFamily("gamma").setLink("log");
          case TWEEDIE -> generalized.setFamily("tweedie").setVariancePower(1.5).setLinkPower(0);
        };
    ((ModeParams<?>) estimator).setMode(mode);
    estimator.set("regParam", regParam);
    return estimator;
  }

  /** Turns a label of about unit size into one of this family. */
  double label(double standardized) {
    double positive = Math.exp(Math.min(standardized, 6) / 2);
    return this == GAMMA
        ? 300 * positive
        : this == POISSON ? Math.floor(positive) : 300 * Math.floor(positive);
  }

  /** Returns a row's loss with its first two derivatives. The hinge becomes a hyperbola. */
  double[] terms(double score, double label, double smoothing) {
    double sign = 2 * label - 1;
    double mean = Math.exp(score);
    double root = Math.sqrt(mean);
    double ratio = label > 0 ? label / root : 0; // The mean of a far row can underflow.
    double slack = 1 - sign * score;
    double length = Math.hypot(slack, smoothing);
    double miss = 1 / (1 + Math.exp(sign * score));
    return switch (this) {
      case LOGISTIC ->
          new double[] {Subject.NETWORK.loss(score, label), -sign * miss, miss * (1 - miss)};
      case SVC ->
          new double[] {
            (slack + length) / 2,
            -sign * (1 + slack / length) / 2,
            smoothing * smoothing / (2 * length * length * length)
          };
      case LINEAR -> new double[] {(score - label) * (score - label) / 2, score - label, 1};
      case POISSON ->
          new double[] {
            mean - label + (label > 0 ? label * (Math.log(label) - score) : 0), mean - label, mean
          };
      case GAMMA ->
          new double[] {label / mean - 1 + score - Math.log(label), 1 - label / mean, label / mean};
      case TWEEDIE ->
          new double[] {
            2 * (root + ratio - 2 * Math.sqrt(label)), root - ratio, (root + ratio) / 2
          };
    };
  }

  static double objective(Optimum optimum, Model<?> model) {
    if (model instanceof LogisticRegressionModel fitted) {
      return optimum.objective(fitted.coefficients(), fitted.intercept());
    } else if (model instanceof LinearSVCModel fitted) {
      return optimum.objective(fitted.coefficients(), fitted.intercept());
    } else if (model instanceof LinearRegressionModel fitted) {
      return optimum.objective(fitted.coefficients(), fitted.intercept());
    }
    GeneralizedLinearRegressionModel fitted = (GeneralizedLinearRegressionModel) model;
    return optimum.objective(fitted.coefficients(), fitted.intercept());
  }
}
