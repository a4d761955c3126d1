package dev.triptych.ml.tuning;

import java.io.Serializable;
import org.apache.spark.ml.linalg.Vector;

/** Computes the number that an evaluator would read from a model's output for one row. */
@FunctionalInterface
interface Scorer extends Serializable {
  /** The input is a feature vector, a user and an item, or the model's output. */
  double score(Vector input, double label);

  /** Returns true if a score of NaN marks a row that the model cannot score, which is left out. */
  default boolean dropsNaN() {
    return false;
  }
}
