package dev.triptych.ml.tuning;

import java.util.OptionalDouble;
import org.apache.spark.ml.Model;

/** The results of one fold, by candidate. Each entry is written by one thread. */
final class FoldResults {
  private final double[] metrics;
  private final Model<?>[] models;
  private volatile boolean definesMetric;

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

  /** Returns false if the validation rows give no candidate a metric, as without positives. */
  boolean definesMetric() {
    return definesMetric;
  }

  /** See {@link Metric#compute}. */
  void setMetric(int candidate, OptionalDouble metric) {
    metrics[candidate] = metric.orElse(Double.NaN);
    if (metric.isPresent()) {
      definesMetric = true;
    }
  }

  boolean keepsModels() {
    return models.length > 0;
  }

  void setModel(int candidate, Model<?> model) {
    models[candidate] = model;
  }
}
