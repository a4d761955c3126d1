package dev.triptych.ml.training;

import dev.triptych.core.training.Phase;
import dev.triptych.core.training.TracePoint;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.ProgressListener.LiveStatus;
import dev.triptych.spark.evaluate.Validator;
import org.jspecify.annotations.Nullable;

/** Passes everything on to another listener. */
class ForwardingListener implements ProgressListener {
  private final ProgressListener next;

  ForwardingListener(ProgressListener next) {
    this.next = next;
  }

  @Override
  public void progressed(double epochsDone, double epochs) {
    next.progressed(epochsDone, epochs);
  }

  @Override
  public void began(Phase phase) {
    next.began(phase);
  }

  @Override
  public void observed(LiveStatus status) {
    next.observed(status);
  }

  @Override
  public void evaluated(TracePoint latest) {
    next.evaluated(latest);
  }

  @Override
  public @Nullable Validator validator() {
    return next.validator();
  }
}
