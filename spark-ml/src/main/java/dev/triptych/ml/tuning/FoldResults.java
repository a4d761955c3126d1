package dev.triptych.ml.tuning;

import org.apache.spark.ml.Model;

/** The results of one fold, by candidate. Each entry is written by one thread. */
final class FoldResults {
  private final double[] metrics;
  private final Model<?>[] models;

  FoldResults(int numCandidates, boolean keepsModels) {
    metrics = new double[numCandidates];
    models = new Model<?>[keepsModels ? numCandidates : 0];
  }

  double[] metrics() {
    return metrics;
  }

  /** Empty unless the models are kept. */
  Model<?>[] models() {
    return models;
  }

  void setMetric(int candidate, double metric) {
    metrics[candidate] = metric;
  }

  boolean keepsModels() {
    return models.length > 0;
  }

  void setModel(int candidate, Model<?> model) {
    models[candidate] = model;
  }
}
