package dev.triptych.ml.regression;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.FeatureStatistics;
import java.util.Locale;
import org.apache.spark.ml.regression.GeneralizedLinearRegression.FamilyAndLink;
import org.apache.spark.ml.regression.GeneralizedLinearRegression.Power;
import org.apache.spark.ml.regression.GeneralizedLinearRegression.Tweedie;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionSummary;

/** Translates between MLlib's families and links and a {@link Deviance}. */
final class Families {
  /** A proportion computed in single precision can exceed its range by this much. */
  private static final double ROUNDING = 1e-6;

  private Families() {}

  /** Also checks that the labels are in the family's range. */
  static Deviance deviance(FamilyAndLink distribution, String labelCol, FeatureStatistics labels) {
    if (distribution.family() instanceof Tweedie family) {
      family.initialize(labels.min(0), 1); // Fails with MLlib's message.
      return new TweedieDeviance(family.variancePower(), ((Power) distribution.link()).linkPower());
    }
    for (double label : new double[] {labels.min(0), labels.max(0)}) {
      InvalidInputException.require(
          label >= -ROUNDING && label <= 1 + ROUNDING,
          "column %s: expected a proportion from 0 to 1 for family binomial, got %s; give numbers of trials as weightCol",
          labelCol,
          label);
    }
    return BinomialDeviance.valueOf(distribution.link().name().toUpperCase(Locale.ROOT));
  }

  /** Corrects a summary's Tweedie deviances, in which MLlib raises labels below 0.1 to 0.1. */
  static void correct(GeneralizedLinearRegressionSummary summary) {
    if (summary.family() instanceof Tweedie family && family.name().equals("tweedie")) {
      RegressionSummaries.write(summary, "family", new ExactTweedie(family.variancePower()));
    }
  }

  private static final class ExactTweedie extends Tweedie {
    private static final long serialVersionUID = 1L;

    ExactTweedie(double variancePower) {
      super(variancePower);
    }

    @Override
    public double deviance(double label, double mean, double weight) {
      return 2 * weight * new TweedieDeviance(variancePower(), 0).loss(label, mean);
    }
  }
}
