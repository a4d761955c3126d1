package dev.triptych.core.plan;

/**
 * The local steps of a model without rules of its own. They are smoothed too: on a replica that
 * lacks a feature, plain AdaGrad would turn the penalty alone into full steps.
 */
final class ConvexLocalSteps extends FlexibleSteps {
  @Override
  protected double localStepsPerEpoch() {
    return 2 * STEPS_PER_EPOCH;
  }

  @Override
  protected double rowGradient(Workload work, double stepSize) {
    return Math.sqrt(work.data().meanSquaredNorm() / Math.max(1, work.data().valuesPerRow()));
  }
}
