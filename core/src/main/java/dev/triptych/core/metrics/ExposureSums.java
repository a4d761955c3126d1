package dev.triptych.core.metrics;

import java.io.Serializable;
import java.util.Map;

/** Sums over counts and their exposures, from which the metrics of a constant rate follow. */
public final class ExposureSums implements Serializable {
  private static final long serialVersionUID = 1L;

  private long numRows;
  private double counts;
  private double exposures;
  private double squaredCounts;
  private double squaredExposures;
  private double products;
  private double countsTimesLogRates;

  public ExposureSums add(double count, double exposure) {
    numRows++;
    counts += count;
    exposures += exposure;
    squaredCounts += count * count;
    squaredExposures += exposure * exposure;
    products += count * exposure;
    countsTimesLogRates += count > 0 ? count * Math.log(count / exposure) : 0;
    return this;
  }

  public ExposureSums merge(ExposureSums other) {
    numRows += other.numRows;
    counts += other.counts;
    exposures += other.exposures;
    squaredCounts += other.squaredCounts;
    squaredExposures += other.squaredExposures;
    products += other.products;
    countsTimesLogRates += other.countsTimesLogRates;
    return this;
  }

  public boolean isEmpty() {
    return numRows == 0;
  }

  /** Returns the RMSE and mean deviance of predicting each exposure times the overall rate. */
  public Map<Metric, Double> constantMetrics() {
    double rate = counts / exposures;
    double squaredErrors = squaredCounts - 2 * rate * products + rate * rate * squaredExposures;
    return Map.of(
        Metric.RMSE,
        Math.sqrt(Math.max(0, squaredErrors) / (double) numRows),
        Metric.DEVIANCE,
        2 * (countsTimesLogRates - (rate > 0 ? counts * Math.log(rate) : 0)) / (double) numRows);
  }
}
