package dev.triptych.spark.data;

import dev.triptych.core.data.FeatureScaling;
import dev.triptych.spark.table.InputSchema;
import org.jspecify.annotations.Nullable;

/**
 * Training data, and what is needed to apply a model to raw rows.
 *
 * @param scaling that was applied to the encoded features, or null
 * @param ratings users and items for matrix factorization, or null
 */
public record LoadedInput(
    SummarizedData summarized,
    InputSchema schema,
    @Nullable FeatureScaling scaling,
    @Nullable Ratings ratings) {
  public TrainingData data() {
    return summarized.data();
  }

  /** Wraps ratings. */
  public static LoadedInput of(Ratings ratings, InputSchema schema) {
    return new LoadedInput(SummarizedData.of(ratings.data(), "ratings"), schema, null, ratings);
  }
}
