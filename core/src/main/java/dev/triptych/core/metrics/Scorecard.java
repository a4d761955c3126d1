package dev.triptych.core.metrics;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A model's metrics on some rows, beside those of the best constant prediction for these rows.
 *
 * @param constant may be empty, or have more metrics
 */
public record Scorecard(Map<Metric, Double> model, Map<Metric, Double> constant) {
  /** The most sensitive metric comes first. Accuracy misses all progress on a rare class. */
  private static final List<Metric> DECISIVE =
      List.of(
          Metric.NDCG, Metric.LOG_LOSS, Metric.AUC, Metric.DEVIANCE, Metric.RMSE, Metric.ACCURACY);

  /** Takes metrics by their names in {@code runs.json}. */
  public static Scorecard of(Map<String, Double> byName, Map<Metric, Double> constant) {
    Map<Metric, Double> model = new EnumMap<>(Metric.class);
    for (Metric metric : Metric.values()) {
      Double value = byName.get(metric.fieldName);
      if (value != null) {
        model.put(metric, value);
      }
    }
    return new Scorecard(model, constant);
  }

  /** Such as {@code accuracy 0.8500 (constant 0.7600), AUC 0.9021 (constant 0.5000)}. */
  public String text() {
    return model.entrySet().stream()
        .map(
            each -> {
              Double other = constant.get(each.getKey());
              return each.getKey().label
                  + " "
                  + number(each.getValue())
                  + (other == null
                      ? ""
                      : " (" + each.getKey().baseline() + " " + number(other) + ")");
            })
        .collect(Collectors.joining(", "));
  }

  /** Returns a warning if the model is no better than the constant, or null. */
  public @Nullable String warning() {
    for (Metric metric : DECISIVE) {
      Double own = model.get(metric);
      Double other = constant.get(metric);
      if (own != null && other != null) {
        return metric.isBetter(own, other)
            ? null
            : "the model is no better than %s: its %s is %s, versus %s"
                .formatted(
                    metric.isRanking() ? "the most popular items" : "a constant prediction",
                    metric.label,
                    number(own),
                    number(other));
      }
    }
    return null;
  }

  private static String number(double value) {
    return value == 0
        ? "0"
        : String.format(Locale.ROOT, value < 1e4 || value > 1e12 ? "%.4g" : "%.0f", value);
  }

  /** Returns the metrics of the best constant, given the rows or the total weight of each class. */
  public static Map<Metric, Double> constantOfClasses(double[] classWeights) {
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
   * Returns the metrics of the best constant, given the moments of numeric labels.
   *
   * @param meanCountTimesLog the mean of y log y, for the deviance of counts
   */
  public static Map<Metric, Double> constantOfNumbers(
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
