package dev.triptych.ml.training;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.conditioning.FeatureTransform;
import dev.triptych.core.model.Objective;
import dev.triptych.core.plan.CostModel;
import dev.triptych.spark.checkpoint.Fingerprint;
import dev.triptych.spark.data.SummarizedData;
import dev.triptych.spark.data.Tuning;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds the transform of a checkpoint that has no plan. Its manifest has a checksum of the
 * transformed rows, so each transform that a release could have chosen is tried, in one Spark job
 * each.
 *
 * @param factors as in {@link FeatureTransform#of}
 */
@SuppressWarnings("ArrayRecordComponent")
record LegacyCheckpoints(
    Map<String, String> manifest,
    Objective objective,
    SummarizedData input,
    double @Nullable [] factors) {

  /** The weights of a checkpoint refer to these rows after this transform. */
  record Variables(SummarizedData rows, FeatureTransform transform) {}

  /** Returns null if the checkpoint is of other data. */
  @Nullable Variables find() {
    DataProfile profile = Objects.requireNonNull(input.summary().profile());
    boolean mayStandardize =
        objective.model().numParameters() <= CostModel.MAX_COLLECTED_WEIGHTS
            && !objective.isOfScaledFeatures();
    Set<FeatureTransform.Recipe> tried = new HashSet<>();
    for (int bits = 0; bits < 8; bits++) {
      FeatureTransform.Recipe recipe =
          new FeatureTransform.Recipe(
              (bits & 4) == 0,
              (bits & 1) == 0 && mayStandardize,
              (bits & 2) == 0 && profile.hasHeavyTailedWeights());
      FeatureTransform transform = FeatureTransform.of(recipe, objective, factors, profile);
      if (tried.add(transform.recipe()) && matches(input, transform)) {
        return new Variables(input, transform);
      }
    }
    // The first releases scaled the features by factors from a sample.
    SummarizedData rows =
        input.transformed(
            FeatureTransform.of(
                new FeatureTransform.Recipe(true, false, false), objective, factors, profile));
    double[] scale = Tuning.scale(objective, rows.data());
    FeatureTransform scaled = scale == null ? null : FeatureTransform.scaledBy(scale, objective);
    return scaled != null && matches(rows, scaled) ? new Variables(rows, scaled) : null;
  }

  private boolean matches(SummarizedData rows, FeatureTransform transform) {
    boolean isSync = manifest.containsKey("sync-algorithm");
    return Fingerprint.ofRows(rows.transformed(transform).data(), isSync)
        .equals(manifest.get("data"));
  }
}
