package dev.triptych.core.plan;

import dev.triptych.core.model.RatingLoss;
import dev.triptych.core.model.WeightDecay;
import dev.triptych.core.training.Decision;
import java.util.List;
import java.util.Map;

/**
 * The unit of explicit ratings in which an unset {@code regParam} has MLlib's default. The loss
 * grows with the square of the ratings and the penalty on factors only linearly, so no fixed value
 * suits all units. Internal; public for the estimator.
 *
 * @param size a power of 2, which scales exactly, and is 1 for the usual ratings in stars
 */
public record RatingUnit(Choice<Double> size) {
  /** For a penalty that is set, and for implicit feedback, whose targets are 0 and 1. */
  public static final RatingUnit ONE = new RatingUnit(new Choice<>(1.0, ""));

  /** Ratings in stars are about this many standard deviations. */
  private static final double MEAN_PER_DEVIATION = 4;

  /** MLlib's default, as a manifest has it. */
  private static final String PLAIN_PENALTY = "0.100000";

  /**
   * Chooses the unit of ratings whose penalty is not set.
   *
   * @param manifest of the checkpoint that the fit resumes, or empty
   */
  public static RatingUnit of(
      double min, double max, double deviation, Map<String, String> manifest) {
    double spread = min < max ? deviation : Math.abs(max) / MEAN_PER_DEVIATION;
    if (spread == 0 || hasPlainPenalty(manifest)) {
      return ONE;
    }
    return new RatingUnit(
        new Choice<>(
            Math.scalb(1.0, Math.getExponent(spread * Math.sqrt(2))),
            "the power of 2 nearest to the ratings' spread; the unset penalty refers to it"));
  }

  /** A resumed fit keeps the objective of its checkpoint. */
  private static boolean hasPlainPenalty(Map<String, String> manifest) {
    return manifest.containsKey("rating-loss")
        ? manifest.get("rating-loss").contains("penalty " + PLAIN_PENALTY)
        : !manifest.isEmpty()
            && manifest.getOrDefault("weight-decay", PLAIN_PENALTY).equals(PLAIN_PENALTY);
  }

  public double value() {
    return size.value();
  }

  /** Returns the penalty of a model with biases, which need no unit. */
  public WeightDecay decay(double regParam) {
    return new WeightDecay(regParam * value(), regParam);
  }

  /** Returns MLlib's objective, applied to the ratings in this unit. */
  public RatingLoss scaled(RatingLoss mllib) {
    return new RatingLoss(
        mllib.isImplicit(),
        mllib.alpha(),
        false,
        0,
        value(),
        new WeightDecay(mllib.decay().ofFactors() * value(), 0),
        0,
        mllib.isNonnegative());
  }

  /** Returns a line of the plan, unless the unit is 1. */
  public List<Decision> lines() {
    return value() == 1 ? List.of() : List.of(size.line("Unit", PlanText.number(value())));
  }
}
