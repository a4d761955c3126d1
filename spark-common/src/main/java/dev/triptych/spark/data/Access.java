package dev.triptych.spark.data;

/** How training will read the rows, which decides whether they have to be shuffled. */
public enum Access {
  /** Mini-batches need a random sample of the rows on each worker. */
  MINI_BATCHES,
  /** Full passes by the requested number of workers. */
  FULL_PASSES,
  /** Full passes by one worker for each task slot. */
  FULL_PASSES_ON_ALL_SLOTS,
  /** Full passes by the requested workers, after mini-batches unless the data is too wide. */
  FULL_PASSES_AFTER_WARM_START;

  /** For larger models, dense mini-batch steps cost more than the passes of L-BFGS they save. */
  public static final int MAX_WARM_STARTED_PARAMETERS = 1 << 17;

  boolean drawsMiniBatches(int numFeatures) {
    return this == MINI_BATCHES
        || (this == FULL_PASSES_AFTER_WARM_START && numFeatures <= MAX_WARM_STARTED_PARAMETERS);
  }
}
