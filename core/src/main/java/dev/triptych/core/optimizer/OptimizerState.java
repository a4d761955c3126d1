package dev.triptych.core.optimizer;

import dev.triptych.core.optimizer.Optimizer.Slice;
import java.io.Serializable;

/**
 * What an optimizer remembers about one slice: the number of updates and up to two vectors of the
 * slice's length (momentum, sums of squares). Owned by one thread at a time.
 */
public final class OptimizerState implements Serializable {
  private long numUpdates;
  private final double[] first;
  private final double[] second;

  /**
   * A state as {@link #numUpdates}, {@link #first} and {@link #second} describe it; the arrays are
   * not copied.
   */
  public OptimizerState(long numUpdates, double[] first, double[] second) {
    this.numUpdates = numUpdates;
    this.first = first;
    this.second = second;
  }

  /** Updates applied so far. */
  public long numUpdates() {
    return numUpdates;
  }

  /** An independent copy. */
  public OptimizerState copy() {
    return new OptimizerState(numUpdates, first.clone(), second.clone());
  }

  long countUpdate() {
    return ++numUpdates;
  }

  Slice slice(double[] weights) {
    return new Slice(weights, first, second);
  }

  /** The first vector, live; empty if the optimizer needs none. */
  public double[] first() {
    return first;
  }

  /** The second vector, live; empty if the optimizer needs none. */
  public double[] second() {
    return second;
  }
}
