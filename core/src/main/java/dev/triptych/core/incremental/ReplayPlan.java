package dev.triptych.core.incremental;

import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.Decision;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides how many rows an incremental learner keeps, and how a batch uses them.
 *
 * @param limit the most rows to keep
 * @param isAlike whether the batch's labels are distributed like the earlier ones. Only then can a
 *     change of the weights count as drift
 * @param isBiased whether their mean differs from the earlier one by more than chance explains
 */
public record ReplayPlan(Choice<Integer> limit, boolean isAlike, boolean isBiased) {
  /** A sample of m rows adds at most about d / (8 m) to the log loss of d weights. */
  private static final int DEFAULT_LIMIT = 10_000;

  private static final int ROWS_PER_WEIGHT_TO_TRUST = 5;
  private static final int MIN_ROWS_PER_FEATURE = 10;
  private static final int MAX_MEAN_ROW_LENGTH = 400;

  /** The rows travel as one broadcast array. */
  private static final int MAX_VALUES = 1 << 26;

  /** In standard deviations of the label. Following such a change adds about 1% to the loss. */
  private static final double LABEL_TOLERANCE = 0.1;

  private static final double STANDARD_ERRORS = 4;

  /**
   * Plans a batch.
   *
   * @param given the limit that the user has set, or null
   * @param distance between the mean labels of the batch and of the earlier rows, in standard
   *     deviations of all labels
   * @param varianceRatio of the batch's labels to all labels
   * @param effectiveRows the effective sample size of that distance
   */
  public static ReplayPlan of(
      Model kind,
      int numFeatures,
      @Nullable Integer given,
      double distance,
      double varianceRatio,
      double effectiveRows) {
    boolean isBiased = distance > LABEL_TOLERANCE + STANDARD_ERRORS / Math.sqrt(effectiveRows);
    if (ModelFamily.of(kind).has(ModelFamily.Trait.LINEAR)
        && kind.labelKind() == LabelKind.REAL
        && IncrementalPlan.isCoupled(kind, numFeatures)) {
      return new ReplayPlan(
          new Choice<>(0, "the full Hessian of least squares is exact"), true, false);
    }
    return new ReplayPlan(
        given != null
            ? new Choice<>(given, Choice.SET)
            : new Choice<>(DEFAULT_LIMIT, "batches may not be representative"),
        !isBiased && varianceRatio > 0.5,
        isBiased);
  }

  /** Returns the most feature values in all kept rows. */
  public long maxValues() {
    return Math.min(MAX_VALUES, (long) MAX_MEAN_ROW_LENGTH * limit.value());
  }

  /** Returns true unless the kept rows are turned off, or would hold drifting weights back. */
  public boolean replays(boolean wasDrifting) {
    return limit.value() > 0 && !(wasDrifting && isAlike);
  }

  /**
   * Returns how many kept rows must have a feature for it to be replayed. A model would overfit a
   * few rows that stand for many.
   *
   * @param rowsPerKeptRow the earlier rows that each kept one stands for
   */
  public static int minRowsPerFeature(double rowsPerKeptRow) {
    return rowsPerKeptRow <= 2 ? 1 : MIN_ROWS_PER_FEATURE;
  }

  /**
   * Returns how far the mean prediction of the earlier rows is expected to move with the mean
   * label. It moves less, because the features explain some of the difference between batches.
   */
  public static double expectedShift(double ofMeanLabel) {
    return 0.8 * ofMeanLabel;
  }

  /**
   * Returns a warning if the model may be much worse than a fit of all batches.
   *
   * @param isComplete whether all earlier rows were replayed
   */
  public @Nullable String warning(int numReplayed, boolean isComplete, long numWeights) {
    return isBiased && !isComplete && numReplayed < ROWS_PER_WEIGHT_TO_TRUST * numWeights
        ? Choice.text(
            "its labels differ from the earlier ones, and %,d kept rows are too few for %,d weights, so the model may be worse than a fit of all batches; mix the labels in each batch, raise keptRows or refit, or set a halfLife if the labels drift",
            numReplayed, numWeights)
        : null;
  }

  /** Describes the kept rows, and why a model that may drift was not tested for it. */
  public List<Decision> decisions(
      int numKept, int numReplayed, boolean wasDrifting, boolean mayDrift) {
    Decision kept =
        limit.value() == 0
            ? limit.line("Kept rows", "none")
            : new Decision(
                "Kept rows",
                Choice.text(
                    "%,d of at most %,d, %,d replayed", numKept, limit.value(), numReplayed),
                replays(wasDrifting)
                    ? limit.reason()
                    : "replaying them would slow down following drift");
    return mayDrift && !isAlike
        ? List.of(kept, new Decision("Drift", "not estimated", "the batch's labels are unusual"))
        : List.of(kept);
  }
}
