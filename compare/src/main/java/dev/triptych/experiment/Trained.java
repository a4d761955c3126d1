package dev.triptych.experiment;

import dev.triptych.core.model.Model;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.training.TrainingRun;
import org.jspecify.annotations.Nullable;

/**
 * A finished run with its model.
 *
 * @param run has no trace if the solver is direct
 * @param model that the weights belong to; null for an estimator, whose models are not saved
 * @param sparse the weights if they are wanted but too many for an array
 */
record Trained(TrainingRun run, @Nullable Model model, @Nullable SparseWeights sparse) {
  Trained with(TrainingRun other) {
    return new Trained(other, model, sparse);
  }

  void handOver(ResultSink sink, String label, int position) {
    if (model != null) {
      sink.keep(label, position, model, run.weights());
    }
    if (sparse != null) {
      sink.keepSparse(label, sparse);
    }
  }
}
