package dev.triptych.ml.stored;

import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.data.TrainingData;
import java.util.Arrays;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes the plans that no new run gets. A checkpoint's weights and its checksum of the data
 * refer to the rows of its plan, so a resumed run needs the same rows. An empty manifest stands for
 * a new run.
 */
public final class LegacyPlans {
  private LegacyPlans() {}

  /**
   * Returns true if the run had no weight decay or validation. A factorization machine then has
   * weights for every feature, even one that never occurs.
   */
  public static boolean lacksSafeguards(Map<String, String> manifest) {
    return !manifest.isEmpty() && !manifest.containsKey(Checkpoints.VALIDATION);
  }

  /** Returns false if the held-out rows were drawn without regard to the labels. */
  public static boolean allowsStratifying(Map<String, String> manifest) {
    return manifest.isEmpty() || manifest.containsKey(Checkpoints.SPLIT);
  }

  /**
   * Returns the feature values 1/√n_j through which a run without weight decay weighted its L2
   * penalty on ratings, or null for any other run.
   */
  public static double @Nullable [] ratingScale(Map<String, String> manifest, TrainingData data) {
    if (!lacksSafeguards(manifest)) {
      return null;
    }
    double[] factors = new double[data.numFeatures()];
    FeatureFrequency frequency = data.collectedFrequency();
    Arrays.setAll(factors, j -> 1 / Math.sqrt(Math.max(1, frequency.count(j))));
    return factors;
  }
}
