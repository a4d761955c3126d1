package dev.triptych.core.incremental;

import dev.triptych.core.plan.Choice;
import dev.triptych.core.training.Decision;

/**
 * Estimates how much the true weights have changed since the earlier batches, as the process noise
 * of a Kalman filter. Adding it to each weight's variance shortens the memory of frequent features,
 * and hardly changes that of rare ones. Not thread-safe.
 */
final class Drift {
  /** Forgetting cannot be undone, and a few weights dominate the estimate. */
  private static final double STANDARD_ERRORS = 10;

  private final double dispersion;
  private double excess;
  private double information;

  /** Takes the variance of the loss's slope over its curvature. */
  Drift(double dispersion) {
    this.dispersion = dispersion;
  }

  /**
   * Adds a weight that the batch has changed.
   *
   * @param earlier the curvature of the earlier batches and the penalty
   * @param own that of this batch
   */
  void add(double change, double earlier, double own) {
    if (earlier > 0 && own > 0) {
      // The innovation is change * (earlier + own) / own; this is the inverse of its variance.
      double precision = earlier * own / (earlier + own);
      excess += Math.pow(change * earlier, 2) / dispersion - precision;
      information += precision * precision;
    }
  }

  /** Returns a lower confidence bound for the variance of a change, divided by the dispersion. */
  double variance() {
    double bound = (excess - STANDARD_ERRORS * Math.sqrt(2 * information)) / information;
    return bound > 0 && Double.isFinite(bound) ? bound : 0;
  }

  Decision decision() {
    return variance() > 0
        ? new Decision(
            "Drift",
            "standard deviation %s; frequent features forget earlier batches"
                .formatted(Choice.number(Math.sqrt(variance() * dispersion))),
            "weights changed more than noise explains")
        : new Decision("Drift", "none", "noise explains the changes of the weights");
  }
}
