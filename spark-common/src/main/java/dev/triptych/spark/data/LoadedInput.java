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
    TrainingData data,
    InputSchema schema,
    @Nullable FeatureScaling scaling,
    @Nullable Ratings ratings) {
  /** Wraps ratings. */
  public static LoadedInput of(Ratings ratings, InputSchema schema) {
    return new LoadedInput(ratings.data(), schema, null, ratings);
  }
}
