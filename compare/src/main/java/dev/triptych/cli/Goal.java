package dev.triptych.cli;

import dev.triptych.core.loss.HingeLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Softmax;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.training.TrainingMethod;
import dev.triptych.ml.training.TrainingSession;
import dev.triptych.report.Level;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.Trainer;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.SyncSettings;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where runs of a comparison have to come, whatever they are.
 *
 * @param start F₀, the objective at the start
 * @param optimum F*
 */
record Goal(double start, double optimum) {
  private static final int MOST_PASSES = 500;

  /** A rougher idea, the lowest objective of any run, must do where it takes longer. */
  private static final double MOST_SECONDS = 120;

  private static final double TOLERANCE = 1e-9;

  /** The objective that leaves so much of the way. */
  double objective(double share) {
    return Level.objective(optimum, start, share);
  }

  /**
   * The goal of a problem whose optimum is known, or can be computed: by L-BFGS, off every clock.
   * Else null.
   *
   * @param trainer of the synchronous mode
   * @param settings of some run
   */
  static @Nullable Goal of(
      LoadedProblem loaded,
      TrainingSession session,
      Trainer<SyncSettings> trainer,
      RunSettings settings,
      ProgressListener progress) {
    Objective objective = session.objective();
    Double known = loaded.problem().optimum();
    if (known != null) {
      int length = objective.model().numParameters();
      double[] start = objective.initialWeights(settings.seed()).toArray(length);
      return new Goal(
          SnapshotEvaluator.objectives(objective, loaded.data(), List.of(start))[0], known);
    }
    if (!isSmoothAndConvex(objective.model())) {
      return null;
    }
    RunSettings run =
        settings
            .with(new Budget(MOST_PASSES, null, MOST_SECONDS, settings.snapshots()))
            .with(Stragglers.none());
    // Between machines messages may be forbidden, Spark's jobs are not.
    Aggregation aggregation = loaded.isLocal() ? Aggregation.ALL_REDUCE : Aggregation.TREE;
    SyncSettings.Algorithm lbfgs = SyncSettings.Algorithm.LBFGS;
    TrainingMethod method =
        new TrainingMethod.Sync(
            trainer,
            lbfgs,
            0,
            steps -> new SyncSettings(steps, lbfgs, TOLERANCE).with(aggregation).withoutWeights());
    TrainingRun found = session.train(method, run, progress);
    if (found.stopReason() != StopReason.COMPLETED) {
      return null;
    }
    double start = found.trace().get(0).objective();
    double lowest =
        found.trace().stream().mapToDouble(point -> point.objective()).min().orElse(start);
    return lowest < start ? new Goal(start, lowest) : null;
  }

  private static boolean isSmoothAndConvex(Model model) {
    return model instanceof Softmax
        || (model instanceof LinearModel linear && !(linear.loss() instanceof HingeLoss));
  }
}
