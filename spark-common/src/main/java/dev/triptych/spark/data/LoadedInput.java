package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.spark.table.InputSchema;
import org.apache.spark.api.java.JavaRDD;
import org.jspecify.annotations.Nullable;

/**
 * Training data, and what is needed to apply a model to raw rows.
 *
 * @param scaling that was applied to the encoded features, or null
 * @param ratings users and items for matrix factorization, or null
 * @param validation rows that the user named, encoded like the training rows, or null
 * @param sample random training rows in random order, if the load was asked for them
 */
public record LoadedInput(
    SummarizedData summarized,
    InputSchema schema,
    @Nullable FeatureScaling scaling,
    @Nullable Ratings ratings,
    @Nullable JavaRDD<ExampleBlock> validation,
    @Nullable ExampleBlock sample) {
  /** Creates an input without validation rows. */
  public LoadedInput(
      SummarizedData summarized,
      InputSchema schema,
      @Nullable FeatureScaling scaling,
      @Nullable Ratings ratings) {
    this(summarized, schema, scaling, ratings, null, null);
  }

  /** Returns the same input with its rows in another layout. */
  public LoadedInput with(SummarizedData rows) {
    return new LoadedInput(rows, schema, scaling, ratings, validation, sample);
  }

  public LoadedInput withValidation(@Nullable JavaRDD<ExampleBlock> rows) {
    return new LoadedInput(summarized, schema, scaling, ratings, rows, sample);
  }

  public TrainingData data() {
    return summarized.data();
  }

  /** Wraps ratings. */
  public static LoadedInput of(Ratings ratings, InputSchema schema) {
    return new LoadedInput(SummarizedData.of(ratings.data(), "ratings"), schema, null, ratings);
  }
}
