package dev.triptych.experiment;

import dev.triptych.async.train.AsyncSettings.WeightsSink;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.report.RunsFile;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.jspecify.annotations.Nullable;

/** Receives results while an experiment runs, so that a later failure cannot lose them. */
public interface ResultSink {
  /** Stores nothing. */
  ResultSink NONE = new ResultSink() {};

  /** Receives all finished runs after each one. */
  default void update(RunsFile soFar) {}

  /**
   * Receives the model of a mode, with the position of its run. Weights are null if not collected.
   */
  default void keep(String label, int position, Model model, double @Nullable [] weights) {}

  /**
   * Receives the failure of a mode. Throws it, unless the other modes are to go on.
   *
   * @return the reason in one line, without secrets
   */
  default String tolerate(Exception failure) {
    return ExceptionUtils.rethrow(failure);
  }

  /** Receives a model-parallel run's weights if there are too many for {@link #keep}. */
  default void keepSparse(String label, SparseWeights weights) {}

  /** Returns where a model goes that is too large for the driver, or null if none is saved. */
  default @Nullable WeightsSink servedWeights(String label) {
    return null;
  }
}
