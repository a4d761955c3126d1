package dev.triptych.core.plan;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.training.Decision;

/**
 * Decides whether reweighted least squares sum the Hessian for every step, or reuse it for BFGS
 * steps. Those need only gradients, but about three times as many passes. Both reach the same
 * optimum.
 */
public record HessianPlan(Choice<Boolean> isReused) {
  private static final double STEPS_PER_NEWTON_STEP = 3;

  // Costs in products of the Gram kernel. A gradient is limited by memory bandwidth.
  private static final double PER_VALUE = 10;
  private static final double PER_ROW = 300;
  private static final double PER_JOB = 2e8;

  public static HessianPlan of(FeatureStatistics features) {
    double numRows = (double) Math.max(1, features.numRows());
    double numStored = (double) features.numStored();
    double gradient = PER_VALUE * numStored + PER_ROW * numRows + PER_JOB;
    double hessian = numStored * numStored / numRows / 2 + Math.pow(features.numFeatures(), 3) / 2;
    double ratio = 1 + hessian / gradient;
    return new HessianPlan(
        Choice.of(ratio > STEPS_PER_NEWTON_STEP, "costs about %.1f times a gradient", ratio));
  }

  public Decision line() {
    return isReused.line("Hessian", isReused.value() ? "reused for BFGS steps" : "at every step");
  }
}
