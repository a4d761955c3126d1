package dev.triptych.ml.training;

import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.MainRun;
import dev.triptych.core.training.Budget;
import dev.triptych.spark.data.TrainingData;

/**
 * When the runs of a fit stop. Passes over small data are cheap, so only large data stops early by
 * default.
 *
 * @param lbfgs the rule of L-BFGS
 * @param miniBatchTolerance see {@link Budget#tolerance}
 */
public record Stopping(StopRule lbfgs, double miniBatchTolerance) {
  /** Returns the rules for a tolerance that the user either chose or left at its default. */
  public static Stopping of(
      Objective objective, TrainingData data, StopRule given, boolean isExplicit) {
    MainRun rules = MainRun.rules(objective, data.numStored(), given, isExplicit);
    return new Stopping(rules.lbfgs(), rules.plateauTolerance());
  }

  /** Returns true if a pass over the data takes much longer than starting a Spark job. */
  public static boolean isLarge(TrainingData data) {
    return CostModel.isLongPass(data.numStored());
  }
}
