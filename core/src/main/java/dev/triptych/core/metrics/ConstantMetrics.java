package dev.triptych.core.metrics;

import java.util.Arrays;
import java.util.Map;

/** The metrics of the best prediction that ignores the features. */
public final class ConstantMetrics {
  private ConstantMetrics() {}

  /** Takes the number of rows, or the total weight, of each class. */
  public static Map<Metric, Double> ofClasses(double[] classWeights) {
    double total = Arrays.stream(classWeights).sum();
    double[] shares = Arrays.stream(classWeights).filter(w -> w > 0).map(w -> w / total).toArray();
    return Map.of(
        Metric.ACCURACY,
        Arrays.stream(shares).max().orElse(Double.NaN),
        Metric.LOG_LOSS,
        0 - Arrays.stream(shares).map(share -> share * Math.log(share)).sum(),
        Metric.AUC,
        0.5);
  }

  /**
   * Takes the moments of numeric labels.
   *
   * @param meanCountTimesLog the mean of y log y, for the deviance of counts
   */
  public static Map<Metric, Double> ofNumbers(
      double mean, double variance, double meanCountTimesLog) {
    return Map.of(
        Metric.RMSE,
        Math.sqrt(variance),
        Metric.R2,
        0.0,
        Metric.DEVIANCE,
        2 * (meanCountTimesLog - (mean > 0 ? mean * Math.log(mean) : 0)));
  }
}
