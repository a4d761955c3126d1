package dev.triptych.ml.training;

import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.metrics.Validation;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import org.jspecify.annotations.Nullable;

/** Converts between the user's variables and those that a trainer works in. */
record UserUnits(FeatureTransform transform) {
  Budget convert(Budget budget) {
    Double target = budget.target();
    double unit = transform.labelUnit();
    return target == null ? budget : budget.withTarget(target / (unit * unit));
  }

  /** Wraps a listener so that it receives objectives in the user's unit. */
  ProgressListener convert(ProgressListener listener) {
    return new ForwardingListener(listener) {
      @Override
      public void evaluated(TracePoint latest) {
        listener.evaluated(restore(latest));
      }
    };
  }

  /** Converts weights, objectives, test metrics and the target back. */
  TrainingRun restore(TrainingRun run, @Nullable Double target) {
    double[] weights = run.weights();
    TrainingRun restored =
        new TrainingRun(
            run.description(),
            run.stopReason(),
            run.divergedAtUpdate(),
            weights == null ? null : transform.originalWeights(weights),
            run.trace().stream().map(this::restore).toList(),
            run.totals(),
            run.participants());
    if (!transform.conditioning().isEmpty()) {
      restored = restored.withSetting("conditioning", transform.conditioning());
    }
    return target == null ? restored : restored.withSetting("target", target.toString());
  }

  private TracePoint restore(TracePoint point) {
    double unit = transform.labelUnit();
    Double metric = point.testMetric();
    Validation validation = point.validation();
    return new TracePoint(
        point.progress(),
        unit * unit * point.objective(),
        metric == null ? null : (Double) (unit * metric),
        point.consensusDistance(),
        point.maxStaleness(),
        point.nodeObjectives().stream().map(value -> unit * unit * value).toList(),
        validation == null
            ? null
            : new Validation(unit * unit * validation.loss(), unit * validation.metric()));
  }
}
