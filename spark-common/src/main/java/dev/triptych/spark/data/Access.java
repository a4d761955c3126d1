package dev.triptych.spark.data;

/** How training will read the rows, which decides whether they have to be shuffled. */
public enum Access {
  /** Mini-batches need a random sample of the rows on each worker. */
  MINI_BATCHES,
  /** Full passes by the requested number of workers. */
  FULL_PASSES,
  /** Full passes by one worker for each task slot. */
  FULL_PASSES_ON_ALL_SLOTS
}
