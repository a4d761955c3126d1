package dev.triptych.ml.regression;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.FeatureStatistics;
import java.util.Locale;
import org.apache.spark.ml.regression.GeneralizedLinearRegression.FamilyAndLink;
import org.apache.spark.ml.regression.GeneralizedLinearRegression.Power;
import org.apache.spark.ml.regression.GeneralizedLinearRegression.Tweedie;

/**
 * Half the unit deviance of a family and link. MLlib's own cannot guide a line search, because it
 * clips means, and Tweedie labels below 0.1.
 */
interface Deviance extends RowLoss {
  /** MLlib's models predict no mean closer than this to the end of its range. */
  double SMALLEST_MEAN = 1e-16;

  /** A proportion computed in single precision can exceed its range by this much. */
  double PROPORTION_ROUNDING = 1e-6;

  /** Returns the linear predictor of a mean. */
  double link(double mean);

  /** Returns the best constant prediction, or a valid one if the link cannot produce that. */
  double constant(FeatureStatistics labels);

  /** Returns a mean near the label whose linear predictor is finite. */
  double near(double label, double constant);

  /** Returns true if the curvature equals the information. */
  boolean isCanonical();

  /** Returns true if adding to the predictor scales a mean or odds, so that it has no unit. */
  boolean isLogarithmic();

  boolean needsPositivePredictor();

  /** Returns a deviance that keeps means from 0, as labels of this size would, if there is one. */
  default Deviance withBarrier(double smallestLabel) {
    return this;
  }

  /** Translates MLlib's family and link, and checks that the labels are in their range. */
  static Deviance of(FamilyAndLink distribution, String labelCol, FeatureStatistics labels) {
    if (distribution.family() instanceof Tweedie family) {
      family.initialize(labels.min(0), 1); // Fails with MLlib's message.
      return new TweedieDeviance(family.variancePower(), ((Power) distribution.link()).linkPower());
    }
    for (double label : new double[] {labels.min(0), labels.max(0)}) {
      InvalidInputException.require(
          label >= -PROPORTION_ROUNDING && label <= 1 + PROPORTION_ROUNDING,
          "column %s: expected a proportion from 0 to 1 for family binomial, got %s; give numbers of trials as weightCol",
          labelCol,
          label);
    }
    return BinomialDeviance.valueOf(distribution.link().name().toUpperCase(Locale.ROOT));
  }
}
