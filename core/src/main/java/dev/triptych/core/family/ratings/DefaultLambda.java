package dev.triptych.core.family.ratings;

import dev.triptych.core.plan.Choice;
import dev.triptych.core.training.Decision;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleUnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The command line's penalty for implicit feedback. A run that resumes keeps the penalty in its
 * checkpoint's manifest. Internal; public for the command line.
 */
public final class DefaultLambda {
  private static final String RESUMED = "as in the checkpoint";
  private static final Pattern SAVED_PENALTY = Pattern.compile("penalty (\\d+\\.\\d+(e-\\d+)?),");

  /** Toward the last, lists become the most popular items. From 1 + α, all factors would be 0. */
  private static final List<Double> OF_EVENTS =
      List.of(FeedbackPlan.REG_PARAM, 0.15, 0.4, 0.8, 1.6, 2.4);

  /** A smaller drop of the NDCG can be noise. */
  private static final double CLEARLY_WORSE = 0.9;

  private DefaultLambda() {}

  /**
   * Chooses the penalty of implicit feedback.
   *
   * @param ndcg on validation events after training with a penalty, or NaN if it is unknown
   */
  public static Choice<Double> ofEvents(DoubleUnaryOperator ndcg, Map<String, String> manifest) {
    Matcher saved = SAVED_PENALTY.matcher(manifest.getOrDefault("rating-loss", ""));
    if (saved.find()) {
      return new Choice<>(Double.valueOf(saved.group(1)), RESUMED);
    }
    Choice<Double> chosen =
        new Choice<>(FeedbackPlan.REG_PARAM, "too few or too many users to validate");
    double best = 0;
    for (double penalty : OF_EVENTS) {
      double quality = ndcg.applyAsDouble(penalty);
      if (quality > best) {
        best = quality;
        chosen = Choice.of(penalty, "the best NDCG on validation events, %.3g", quality);
      } else if (!(quality >= CLEARLY_WORSE * best)) {
        break;
      }
    }
    return chosen;
  }

  public static Decision line(Choice<Double> lambda) {
    return lambda.line("Lambda", Choice.number(lambda.value()));
  }
}
