package dev.triptych.core.training;

import dev.triptych.core.OptionName;

/** The parts of a run that change its weights, in their order. */
public enum Phase implements OptionName {
  /** Local AdaGrad passes with averaging, before L-BFGS. */
  WARM_START,
  /** The algorithm of the requested mode. */
  MAIN,
  /** Synchronous L-BFGS, after mini-batch training. */
  REFINEMENT,
  /** Returns to the weights with the lowest validation loss. */
  BEST_WEIGHTS,
  /** Restores the exact zeros of an L1 penalty. */
  PRUNING,
  /** Fits the intercept alone, so that predicted and observed totals agree. */
  INTERCEPT
}
