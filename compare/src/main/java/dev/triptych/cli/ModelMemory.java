package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.train.Transport;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.ml.training.ModelFootprint;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.SyncSettings;
import java.util.List;

/** Rejects models that are too large for the driver, by a lower bound on memory, or to save. */
final class ModelMemory {

  /** Saving reads every weight from the servers, and an index this large is usually a mistake. */
  private static final int MAX_SAVED_FEATURES = 1 << 30;

  private ModelMemory() {}

  static void check(TrainingOptions options, LoadedProblem problem) {
    Model model = problem.objective().model();
    boolean hostsWorkers = problem.isLocal() || options.run.isSimulated;
    for (Mode mode : options.modes) {
      ModelFootprint footprint =
          switch (mode) {
            case SYNC ->
                ModelFootprint.sync(
                    options.sync.algorithm() == SyncSettings.Algorithm.LBFGS,
                    options.run.isSimulated
                        ? Aggregation.TREE
                        : options.sync.aggregations(false).get(0));
            case MLLIB -> ModelFootprint.sync(true, Aggregation.TREE);
            case GOSSIP ->
                options.run.isSimulated
                    ? new ModelFootprint(2 * options.run.workers, 0, 0)
                    : ModelFootprint.gossip();
            // A linear model is saved straight from the servers.
            case ASYNC ->
                ModelFootprint.async(
                    !(model instanceof LinearModel
                            && options.async.transports.equals(List.of(Transport.SOCKET)))
                        && (hostsWorkers || !options.noWeights));
          };
      footprint.check(mode.optionName(), model, problem.data());
    }
    require(
        options.noWeights || model.numFeatures() <= MAX_SAVED_FEATURES,
        "%d features (the largest index): expected at most %d in a saved model; check the indices, or add --no-weights",
        model.numFeatures(),
        MAX_SAVED_FEATURES);
  }
}
