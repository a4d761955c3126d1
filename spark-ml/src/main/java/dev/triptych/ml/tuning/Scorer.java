package dev.triptych.ml.tuning;

import java.io.Serializable;
import org.apache.spark.ml.linalg.Vector;

/** Computes the number that an evaluator would read from a model's output for one row. */
@FunctionalInterface
interface Scorer extends Serializable {
  /** The input is a feature vector, or a user and an item. */
  double score(Vector input, double label);

  /** Returns true if the model's {@code transform} drops the rows whose score is NaN. */
  default boolean dropsNaN() {
    return false;
  }
}
