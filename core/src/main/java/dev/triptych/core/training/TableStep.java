package dev.triptych.core.training;

import java.util.List;

/** Trains a {@link WeightTable} on the mini-batches of a round. */
public interface TableStep {
  /**
   * Changes the table, at the latest in {@link #endRound}.
   *
   * @param update the number of this step, from 1
   */
  void take(List<BatchPart> parts, WeightTable table, double stepSize, long update);

  /** Returns false if a step has left a weight that is not finite. */
  boolean endRound(WeightTable table);
}
