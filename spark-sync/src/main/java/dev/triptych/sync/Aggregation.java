package dev.triptych.sync;

import dev.triptych.core.OptionName;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.TrainingData;

/**
 * How the gradients of a step become one. A new way is a class that runs a {@link TrainingPlan},
 * and a line here.
 */
@SuppressWarnings("ImmutableEnumChecker") // its functions have no state
public enum Aggregation implements OptionName {
  /** Spark's tasks send their sums to the driver, which has the weights and broadcasts them. */
  TREE(SyncTrainer::trainInJobs),
  /**
   * Tasks that stay add up their gradients among each other; each updates a slice of the weights,
   * with the optimizer's state of that slice, and all gather the slices.
   */
  REDUCE_SCATTER(StayingTasks::train),
  /**
   * Tasks that stay add up their gradients among each other; each has all weights and the whole
   * state of the optimizer.
   */
  ALL_REDUCE(StayingTasks::train);

  private final Runner runner;

  Aggregation(Runner runner) {
    this.runner = runner;
  }

  /** Carries a plan out. */
  interface Runner {
    /**
     * @param preparationNanos on the training clock, before this
     */
    TrainingRun run(
        TrainingPlan plan, TrainingData data, long preparationNanos, ProgressListener progress);
  }

  Runner runner() {
    return runner;
  }
}
