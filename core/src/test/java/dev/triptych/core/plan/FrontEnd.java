package dev.triptych.core.plan;

import dev.triptych.core.minimizer.StopRule;

/** The settings that the estimators and the commands state where the user has not. */
enum FrontEnd {
  ESTIMATOR,
  TRAIN,
  COMPARE,
  SAME_OPTIMIZER;

  boolean compares() {
    return this == COMPARE || this == SAME_OPTIMIZER;
  }

  Request request(Method method, Scenario given, ValidationRequest validation) {
    boolean isEstimator = this == ESTIMATOR;
    Choice<Double> epochs =
        compares()
            ? new Choice<>(given.epochs == null ? 10 : given.epochs, "limits of the comparison")
            : set(given.epochs);
    Request.StepSettings steps = given.steps;
    if (isEstimator && method.isLbfgs() && steps.optimizer() == null) {
      steps = new Request.StepSettings(null, null, steps.schedule(), steps.batchSize());
    }
    return new Request(
        method,
        new Request.Rows(
            set(given.workers),
            isEstimator ? 0 : 2,
            given.replicas,
            given.balancing,
            compares(),
            compares()),
        steps,
        new Request.StepRules(this == SAME_OPTIMIZER, isEstimator),
        new Request.Limits(
            epochs,
            10,
            new StopRule(
                isEstimator ? Math.min(given.maxIter, Integer.MAX_VALUE - 1) : Integer.MAX_VALUE,
                given.tolerance == null ? 1e-6 : given.tolerance),
            given.maxIter != 100,
            given.tolerance != null || compares(),
            given.target),
        given.localPasses == null && isEstimator ? (Integer) 0 : given.localPasses,
        compares() && given.aggregation != null
            ? new Choice<>(given.aggregation, "compared")
            : set(given.aggregation),
        compares()
            ? new Choice<>(false, "comparisons time each mode alone")
            : set(given.refinement),
        validation,
        new Request.Output(!isEstimator, compares(), compares(), false));
  }

  private static <T> Choice<T> set(T value) {
    return value == null ? null : new Choice<>(value, Choice.SET);
  }
}
