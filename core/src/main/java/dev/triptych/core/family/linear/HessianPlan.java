package dev.triptych.core.family.linear;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.training.Decision;

/**
 * Decides whether reweighted least squares sum the Hessian for every step, or reuse it for BFGS
 * steps. Those need only gradients, but about three times as many passes. Both reach the same
 * optimum.
 *
 * @param stride the first matrix, which only preconditions those steps, sums one in this many rows
 */
public record HessianPlan(Choice<Boolean> isReused, int stride) {
  /** Leaves a sampling error of about 3%. */
  private static final double SAMPLED_ROWS_PER_FEATURE = 1000;

  /** Keeps some rows of the rarest feature in the sample. */
  private static final double MIN_SAMPLED_VALUES = 30;

  private static final int MAX_STRIDE = 16;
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
    boolean isReused = ratio > STEPS_PER_NEWTON_STEP;
    double stride =
        Math.min(MAX_STRIDE, numRows / SAMPLED_ROWS_PER_FEATURE / features.numFeatures());
    for (int j = 0; j < features.numFeatures(); j++) {
      if (features.numNonZeros(j) > 0) {
        stride = Math.min(stride, (double) features.numNonZeros(j) / MIN_SAMPLED_VALUES);
      }
    }
    return new HessianPlan(
        Choice.of(isReused, "costs about %.1f times a gradient", ratio),
        isReused ? Math.max(1, (int) stride) : 1);
  }

  public Decision line() {
    String sample = stride > 1 ? ", at first from 1 in " + stride + " rows" : "";
    return isReused.line(
        "Hessian", isReused.value() ? "reused for BFGS steps" + sample : "at every step");
  }
}
