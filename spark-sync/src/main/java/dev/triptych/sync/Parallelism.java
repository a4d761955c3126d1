package dev.triptych.sync;

import dev.triptych.core.OptionName;

/** What the workers of a synchronous run divide among themselves. */
public enum Parallelism implements OptionName {
  /** The rows; workers exchange gradients. See {@link SyncTrainer}. */
  DATA,
  /** The columns and their weights; workers exchange scores. See {@link ModelParallelTrainer}. */
  MODEL
}
