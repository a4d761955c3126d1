package dev.triptych.core.minimizer;

/**
 * Adds up numbers over the workers that each hold a slice of the weights. All of them make the same
 * calls in the same order.
 */
@FunctionalInterface
public interface Reduction {
  /** For a caller that holds all weights. */
  Reduction NONE = values -> {};

  /** Replaces this worker's terms by the sums, which are the same bits on every worker. */
  void sum(double[] values);

  /** Returns the sum of one number. */
  default double total(double term) {
    double[] values = {term};
    sum(values);
    return values[0];
  }
}
