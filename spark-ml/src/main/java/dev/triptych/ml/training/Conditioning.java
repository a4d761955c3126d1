package dev.triptych.ml.training;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.conditioning.Standardization;
import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.spark.data.TrainingData;
import java.util.stream.IntStream;

/**
 * A problem as it was given and in better conditioned variables. For affine models both have the
 * same start. They are the same object if the problem is well conditioned already.
 */
record Conditioning(Problem original, Problem conditioned) {
  /** L-BFGS has its own preconditioner, which is enough up to this offset or size. */
  private static final double EXTREME = 100;

  private static final int SAMPLE_ROWS = 64;

  /** Profiles the data in a Spark job. The conditioned data is a persisted copy. */
  static Conditioning of(Problem given) {
    Objective objective = given.objective();
    TrainingData data = given.data();
    if (!isPossible(objective)) {
      return new Conditioning(given, given);
    }
    DataProfile profile = profile(data);
    Standardization change = Standardization.of(objective, profile);
    Problem original = given;
    Problem conditioned = given;
    if (change != null) {
      original = Problem.of(change.withInitialIntercept(objective), data);
      conditioned =
          new Problem(
              change.apply(original.objective()),
              data.standardized(change),
              change::original,
              change.labelUnit(),
              "standardized");
    }
    if (profile.hasHeavyTailedWeights()) {
      TrainingData whole = conditioned.data();
      try {
        conditioned =
            new Problem(
                conditioned.objective(),
                whole.withHeavyRowsSplit(),
                conditioned.toOriginal(),
                conditioned.labelUnit(),
                change == null ? "heavy rows split" : "standardized, heavy rows split");
      } finally {
        if (change != null) {
          whole.blocks().unpersist(false);
        }
      }
    }
    return new Conditioning(original, conditioned);
  }

  private static boolean isPossible(Objective objective) {
    return !objective.isOfScaledFeatures()
        && objective.model().numParameters() <= TrainingSession.MAX_CONDITIONED_PARAMETERS;
  }

  private static DataProfile profile(TrainingData data) {
    boolean isBinary = data.blocks().map(ExampleBlock::hasImplicitOnes).reduce(Boolean::logicalAnd);
    int numFeatures = isBinary ? 0 : data.numFeatures();
    return data.summarize(
        blocks -> {
          DataProfile profile = new DataProfile(numFeatures);
          blocks.forEachRemaining(profile::add);
          return profile;
        },
        DataProfile::merge,
        4L * Double.BYTES * numFeatures);
  }

  /**
   * Returns true if the model is too wide to be conditioned and a sample shows that it should be.
   */
  static boolean isOutOfReach(Problem problem) {
    return problem.objective().model().numParameters() > TrainingSession.MAX_CONDITIONED_PARAMETERS
        && problem.data().blocks().map(Conditioning::hasLargeColumn).first();
  }

  private static boolean hasLargeColumn(ExampleBlock block) {
    ExampleBlock sample =
        block.pick(IntStream.range(0, Math.min(SAMPLE_ROWS, block.numRows())).toArray());
    ExampleBlock rows = sample.isDense() ? sample : CompactBlock.of(sample).rows();
    DataProfile profile = new DataProfile(rows.numFeatures());
    profile.add(rows);
    return profile.hasLargeColumn();
  }

  /** Returns false if known statistics show that L-BFGS needs no second copy of the data. */
  static boolean mayHelpLbfgs(Problem problem) {
    Model model = problem.objective().model();
    FeatureStatistics features = problem.data().known();
    if (features == null || !Standardization.isAffine(model)) {
      return true;
    }
    for (int j = 0; j < features.numFeatures(); j++) {
      double mean = Math.abs(features.mean(j));
      double deviation = features.standardDeviation(j);
      double largest = Math.max(features.max(j), -features.min(j));
      boolean isExtreme =
          model.hasIntercepts()
              ? mean > EXTREME * deviation
              : mean + deviation > EXTREME || largest < 1 / EXTREME;
      if (deviation > 0 && isExtreme) {
        return true;
      }
    }
    return false;
  }
}
