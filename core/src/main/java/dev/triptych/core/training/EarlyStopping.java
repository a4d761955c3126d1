package dev.triptych.core.training;

import dev.triptych.core.metrics.Validation;
import java.util.List;

/**
 * When a run is validated, and when its validation loss has stopped improving (Prechelt, Early
 * stopping, but when?, 1998). Pure.
 */
public final class EarlyStopping {
  /** The smallest relative decrease of the loss that counts as an improvement. */
  public static final double MIN_GAIN = 1e-3;

  /** An epoch is a whole number of steps, so a check can come a little early. */
  private static final double SLACK = 0.1;

  /** Factors can rest near their start for several epochs before they grow. */
  public static final double PLATEAU_PATIENCE = 10;

  /** One validation during a run. */
  public record Check(Progress at, Validation result) {}

  private EarlyStopping() {}

  /** Returns the first epoch after this one with a check: 1 to 8, then a quarter more each time. */
  public static long checkAfter(double epochs) {
    long next = 1;
    while ((double) next <= epochs + SLACK) {
      next += Math.max(1, next / 4);
    }
    return next;
  }

  /** Returns true if a check is due between two points of a run. */
  public static boolean isDue(double checkedEpochs, double epochs) {
    return epochs + 1e-9 >= (double) checkAfter(checkedEpochs);
  }

  /** Returns the patience of a non-convex model, which is longer until it beats a constant. */
  public static double patience(double planned, double bestLoss, double constantLoss) {
    return bestLoss < (1 - MIN_GAIN) * constantLoss ? planned : Math.max(planned, PLATEAU_PATIENCE);
  }

  /**
   * Returns true if the last improvement is {@code patience} epochs old, or in a long run a third
   * of the epochs before it.
   *
   * @param minLoss gains refer to at least this loss, because that of separable classes falls
   *     forever
   */
  public static boolean isOver(List<Check> checks, double patience, double minLoss) {
    double reference = Double.MAX_VALUE;
    double improved = 0;
    double epochs = 0;
    for (Check check : checks) {
      epochs = check.at.epochs();
      if (check.result.loss() < reference - MIN_GAIN * Math.max(minLoss, Math.abs(reference))) {
        reference = check.result.loss();
        improved = epochs;
      }
    }
    return epochs - improved + SLACK >= Math.max(patience, improved / 3);
  }
}
