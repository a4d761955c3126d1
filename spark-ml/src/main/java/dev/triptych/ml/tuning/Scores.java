package dev.triptych.ml.tuning;

import java.io.Serializable;

/** One model's scores for consecutive validation rows. */
final class Scores implements Serializable {
  private static final long serialVersionUID = 1L;

  final int modelIndex;
  final double[] values;
  final double[] labels;
  final double[] weights;

  Scores(int modelIndex, double[] values, double[] labels, double[] weights) {
    this.modelIndex = modelIndex;
    this.values = values;
    this.labels = labels;
    this.weights = weights;
  }
}
