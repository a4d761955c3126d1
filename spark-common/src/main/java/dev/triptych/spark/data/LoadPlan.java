package dev.triptych.spark.data;

import dev.triptych.spark.read.RowLimit;

/**
 * What a load may adapt to the size of its input.
 *
 * @param fallbackWorkers replaces the number of workers if that leaves each with only a few rows; 0
 *     if the user chose the number
 */
public record LoadPlan(Access access, int fallbackWorkers, RowLimit limit) {
  /** Loads every row for the requested workers, in a form that suits every algorithm. */
  public static final LoadPlan COMPLETE = new LoadPlan(Access.MINI_BATCHES, 0, RowLimit.NONE);

  private static final int MIN_ROWS_PER_WORKER = 16;

  LoadOptions adapt(LoadOptions options, long numRows) {
    return fallbackWorkers == 0 || numRows >= (long) MIN_ROWS_PER_WORKER * options.numWorkers()
        ? options
        : new LoadOptions(
            fallbackWorkers,
            options.distribution(),
            options.seed(),
            options.numFeatures(),
            options.scale(),
            options.labels(),
            options.labelColumn());
  }
}
