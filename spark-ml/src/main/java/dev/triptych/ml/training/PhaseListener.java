package dev.triptych.ml.training;

import dev.triptych.core.metrics.Validation;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.TracePoint;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.evaluate.Validator;
import org.jspecify.annotations.Nullable;

/**
 * What a trainer reports to. It offers the validator, marks the end of a warm start, and passes
 * objectives on in the user's unit.
 */
final class PhaseListener implements ProgressListener {
  private final ProgressListener next;
  private final double labelUnit;
  private final @Nullable Validator validator;
  private double endOfWarmStart = Double.POSITIVE_INFINITY;

  // The limit on the passes of L-BFGS is only a safeguard, which says nothing about the time left.
  private boolean isOpenEnded;

  PhaseListener(
      ProgressListener next, double labelUnit, @Nullable Validator validator, boolean isOpenEnded) {
    this.isOpenEnded = isOpenEnded;
    this.next = next;
    this.labelUnit = labelUnit;
    this.validator = validator;
  }

  synchronized void beginWarmStart(long numPasses) {
    endOfWarmStart = (double) numPasses;
    next.began(Phase.WARM_START);
  }

  @Override
  public synchronized void progressed(double epochsDone, double epochs) {
    if (epochsDone > endOfWarmStart) {
      began(Phase.MAIN);
    }
    next.progressed(epochsDone, isOpenEnded ? Double.POSITIVE_INFINITY : epochs);
    if (validator != null && !Double.isNaN(validator.latestLoss())) {
      next.validated(labelUnit * labelUnit * validator.latestLoss());
    }
  }

  @Override
  public synchronized void began(Phase phase) {
    endOfWarmStart = Double.POSITIVE_INFINITY;
    isOpenEnded |= phase == Phase.REFINEMENT;
    next.began(phase);
  }

  @Override
  public void observed(LiveStatus status) {
    next.observed(status);
  }

  @Override
  public void evaluated(TracePoint latest) {
    next.evaluated(inUserUnit(latest, labelUnit));
  }

  @Override
  public @Nullable Validator validator() {
    return validator;
  }

  static TracePoint inUserUnit(TracePoint point, double unit) {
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
