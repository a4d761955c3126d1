package dev.triptych.async.train;

import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.data.TrainingData;
import java.util.Locale;

/** Whether workers pull and push all parameters or only those that a mini-batch touches. */
enum PushFormat {
  DENSE,
  SPARSE;

  /** Sparse pays when a batch touches at most this share of the parameters. */
  private static final double MAX_TOUCHED_SHARE = 0.25;

  /** With fewer, a dense vector is too small to find out how many features rows share. */
  private static final int MANY_FEATURES = 10_000;

  /**
   * Sparse gradients spread the regularizer over the rows that store a feature, so a feature stored
   * in a fraction p of the rows shrinks by a factor 1 − αλ/(b·p) when one of the b rows of a batch
   * has it (times the number of such rows); beyond 2 that oscillates. Kept well below 1. AdaGrad's
   * steps do not grow with the gradient.
   */
  private static final double MAX_SHRINKAGE = 0.1;

  /** A message of so few costs what its round trip costs, so the exact regularizer is free. */
  private static final int FEW_PARAMETERS = 1 << 12;

  /** For results. */
  String words() {
    return name().toLowerCase(Locale.ROOT);
  }

  /**
   * The rule: sparse if much smaller and stable. May run a Spark job.
   *
   * @param batch examples behind every gradient; 0 for all of a worker
   */
  static PushFormat choose(Objective objective, TrainingData data, RunSettings run, int batch) {
    long numRows = data.numRows();
    if (batch == 0
        || (objective.isOfScaledFeatures() && !run.optimizer().averages())
        || (run.optimizer().averages() && objective.model().numParameters() <= FEW_PARAMETERS)) {
      return DENSE;
    }
    Model model = objective.model();
    int shared = model.numParameters() - model.numFeatureParameters();
    double few =
        (MAX_TOUCHED_SHARE * model.numParameters() - shared) / model.parametersPerFeature();
    double perRow = (double) data.numStored() / numRows;
    if (perRow > few
        || ((double) batch * perRow > few
            && (data.numFeatures() < MANY_FEATURES || data.touchedFeatures(batch) > few))) {
      return DENSE;
    }
    if (run.optimizer().averages()) {
      return SPARSE;
    }
    double shrinkage =
        run.stepSize().initial() * objective.lambda() * data.maxInverseFrequency() / batch;
    return shrinkage <= MAX_SHRINKAGE ? SPARSE : DENSE;
  }
}
