package dev.triptych.experiment;

import dev.triptych.async.train.AsyncSettings.WeightsSink;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.report.RunsFile;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.jspecify.annotations.Nullable;

/** Receives results while an experiment runs, so that a later failure cannot lose them. */
public interface ResultSink {
  /** Stores nothing. */
  ResultSink NONE = new ResultSink() {};

  /**
   * A finished run with its model.
   *
   * @param run has no trace if the solver is direct, and no weights if they were not collected
   * @param model that the weights belong to; null for an estimator, whose models are not saved
   * @param sparse the weights if they are wanted but too many for an array
   */
  record Trained(TrainingRun run, @Nullable Model model, @Nullable SparseWeights sparse) {
    Trained with(TrainingRun other) {
      return new Trained(other, model, sparse);
    }
  }

  /** Receives all finished runs after each one. */
  default void update(RunsFile soFar) {}

  /** Receives the model of a mode, with the position of its run. */
  default void keep(String label, int position, Trained trained) {}

  /**
   * Receives the failure of a mode. Throws it, unless the other modes are to go on.
   *
   * @return the reason in one line, without secrets
   */
  default String tolerate(Exception failure) {
    return ExceptionUtils.rethrow(failure);
  }

  /** Returns where a model goes that is too large for the driver, or null if none is saved. */
  default @Nullable WeightsSink servedWeights(String label) {
    return null;
  }
}
