package dev.triptych.core.plan;

import dev.triptych.core.training.Decision;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * How the command line treats the third column of users and items.
 *
 * @param hasValues false if that column is absent or constant, so that each row is one event
 * @param looksLikeCounts whether the values have a long upper tail, which ratings lack
 */
public record FeedbackPlan(Choice<Boolean> isImplicit, boolean hasValues, boolean looksLikeCounts) {
  /** MLlib's params for implicit feedback. */
  public static final double ALPHA = 2;

  public static final double REG_PARAM = 0.05;

  /** SQL for the rating of a pair whose events add up to n. */
  public static final String DAMPED = "log2(1 + n)";

  /** Of the distances from the mean to the largest and to the smallest value. */
  private static final double MAX_SKEW_OF_RATINGS = 4;

  private static final double MAX_RATING = 100;

  /**
   * Decides from the training values.
   *
   * @param asked whether the user has asked for implicit feedback or for ratings, or null
   */
  public static FeedbackPlan of(@Nullable Boolean asked, double min, double mean, double max) {
    return new FeedbackPlan(
        asked != null
            ? new Choice<>(asked, Choice.SET)
            : new Choice<>(min == max, min == max ? "there are no ratings that differ" : ""),
        min < max,
        max > MAX_RATING || max - mean > MAX_SKEW_OF_RATINGS * (mean - min));
  }

  /** Returns the plan's lines for implicit feedback. */
  public List<Decision> decisions() {
    return List.of(
        isImplicit.line(
            "Feedback",
            "implicit; "
                + (hasValues ? "the values" : "the rows")
                + " of a user and item add up to n"),
        new Decision(
            "Confidence",
            "1 + " + PlanText.number(ALPHA) + " " + DAMPED,
            "large counts must not dominate"));
  }
}
