package dev.triptych.sync;

import dev.triptych.core.OptionName;

/** How the gradients of a step become one. */
public enum Aggregation implements OptionName {
  /** Spark's tasks send their sums to the driver, which has the weights and broadcasts them. */
  TREE,
  /**
   * Tasks that stay add up their gradients among each other; each updates a slice of the weights,
   * with the optimizer's state of that slice, and all gather the slices.
   */
  REDUCE_SCATTER,
  /**
   * Tasks that stay add up their gradients among each other; each has all weights and the whole
   * state of the optimizer.
   */
  ALL_REDUCE
}
