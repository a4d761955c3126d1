package dev.triptych.core.plan;

import static dev.triptych.core.plan.Choice.text;

import dev.triptych.core.training.Decision;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/** Decides when an estimator uses no trainer although one has its objective. */
public final class Fallback {
  /** MLlib's limit for solving the normal equations. */
  private static final int MAX_NORMAL_FEATURES = 4096;

  private Fallback() {}

  /** Returns why there is nothing to learn, or null. MLlib has special results for such data. */
  public static @Nullable String ofData(boolean areFeaturesConstant, boolean isLabelConstant) {
    return areFeaturesConstant
        ? "all features are constant"
        : isLabelConstant ? "the label is constant" : null;
  }

  /**
   * Returns the solver for least squares if they are solved directly, or null.
   *
   * @param isDefault whether the params ask for neither another mode nor another algorithm
   * @param numFeatures may read a row
   */
  public static @Nullable Decision ofLeastSquares(
      boolean isDefault, boolean isReweighted, IntSupplier numFeatures) {
    return isDefault && numFeatures.getAsInt() <= MAX_NORMAL_FEATURES
        ? new Decision(
            "Solver",
            isReweighted ? "reweighted least squares" : "normal equations",
            text("standard errors, up to %d features", MAX_NORMAL_FEATURES))
        : null;
  }
}
