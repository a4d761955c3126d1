package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.train.Transport;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.spark.data.HeapLimit;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.SyncSettings;
import java.util.List;

/** Rejects models that are too large for the driver, by a lower bound on memory, or to save. */
final class ModelMemory {
  /** Five correction pairs, plus weights, gradients and a search direction. */
  private static final int LBFGS_VECTORS = 15;

  private static final int GRADIENT_STEP_VECTORS = 2;

  /** Saving reads every weight from the servers, and an index this large is usually a mistake. */
  private static final int MAX_SAVED_FEATURES = 1 << 30;

  private ModelMemory() {}

  static void check(TrainingOptions options, LoadedProblem problem) {
    Model model = problem.objective().model();
    boolean hostsWorkers = problem.isLocal() || options.run.isSimulated;
    boolean runsSyncOptimizer =
        hostsWorkers || options.sync.aggregations(false).contains(Aggregation.TREE);
    for (Mode mode : options.modes) {
      double vectors =
          switch (mode) {
            case SYNC ->
                !runsSyncOptimizer
                    ? 0
                    : options.sync.algorithm() == SyncSettings.Algorithm.LBFGS
                        ? LBFGS_VECTORS
                        : GRADIENT_STEP_VECTORS;
            case MLLIB -> LBFGS_VECTORS;
            case GOSSIP -> GRADIENT_STEP_VECTORS * (hostsWorkers ? options.run.workers : 1);
            // Servers allocate only the pages that are used, and the driver need not see the
            // weights.
            case ASYNC ->
                model instanceof LinearModel
                        && options.async.transports.equals(List.of(Transport.SOCKET))
                    ? 0
                    : hostsWorkers || !options.noWeights ? 1 : 0;
          };
      HeapLimit.check(
          "mode " + mode.optionName(),
          model.numFeatures(),
          vectors * Double.BYTES * model.numParameters());
    }
    require(
        options.noWeights || model.numFeatures() <= MAX_SAVED_FEATURES,
        "%d features (the largest index): expected at most %d in a saved model; check the indices, or add --no-weights",
        model.numFeatures(),
        MAX_SAVED_FEATURES);
  }
}
