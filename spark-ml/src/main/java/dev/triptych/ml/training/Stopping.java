package dev.triptych.ml.training;

import dev.triptych.core.conditioning.Standardization;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.data.TrainingData;

/**
 * When the runs of a fit stop. Passes over small data are cheap, so only large data stops early by
 * default.
 *
 * @param lbfgs the rule of L-BFGS
 * @param miniBatchTolerance see {@link Budget#tolerance}
 */
public record Stopping(StopRule lbfgs, double miniBatchTolerance) {
  private static final long LARGE_DATA_VALUES = 1 << 24;

  /** Mini-batch methods would need hundreds of epochs for the default tolerance of L-BFGS. */
  private static final double DEFAULT_MINI_BATCH_TOLERANCE = 1e-3;

  /** Returns the rules for a tolerance that the user either chose or left at its default. */
  public static Stopping of(
      Objective objective, TrainingData data, StopRule given, boolean isExplicit) {
    if (!Standardization.isAffine(objective.model())) {
      return new Stopping(given, 0); // Nonconvex objectives have plateaus.
    }
    if (isExplicit || !isLarge(data)) {
      return new Stopping(given, isExplicit ? given.tolerance() : 0);
    }
    return new Stopping(
        new StopRule(given.maxIterations(), given.tolerance(), objective.lambda() > 0),
        DEFAULT_MINI_BATCH_TOLERANCE);
  }

  /** Returns true if a pass over the data takes much longer than starting a Spark job. */
  public static boolean isLarge(TrainingData data) {
    return data.numStored() >= LARGE_DATA_VALUES;
  }

  /**
   * Adds the convergence test to an async or gossip run whose averaged weights give a smooth trace.
   * Model-parallel L-BFGS runs until it converges, because no refinement may follow it.
   */
  RunSettings apply(TrainingMethod method, RunSettings run) {
    if (method.isModelParallel() && method.isLbfgs()) {
      double passes = Math.max(run.epochs(), Convergence.MAX_REFINEMENT_PASSES);
      return run.with(new Budget(passes, run.target(), run.budget().maxSeconds(), run.snapshots()));
    }
    return method instanceof TrainingMethod.Sync
            || !run.optimizer().averages()
            || run.target() != null
        ? run
        : run.with(
            new Budget(
                run.epochs(),
                null,
                run.budget().maxSeconds(),
                run.snapshots(),
                miniBatchTolerance));
  }
}
