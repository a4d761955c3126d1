package dev.triptych.report;

import dev.triptych.core.metrics.Metric;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * How good a model is on held-out rows.
 *
 * @param metric a loss, or NDCG
 * @param folds its values on parts of the rows, the same for all candidates; may be empty
 */
public record FitQuality(String metric, double value, List<Double> folds) {
  private static final double TOLERANCE = 0.02;

  /** A few hits decide an NDCG. */
  private static final double TOLERANCE_OF_RANKINGS = 0.1;

  private static final double STANDARD_ERRORS = 2;

  boolean isAboutAsGoodAs(FitQuality other) {
    return metric.equals(Metric.NDCG.label)
        ? value >= (1 - TOLERANCE_OF_RANKINGS) * other.value
        : value <= other.value + TOLERANCE * Math.abs(other.value);
  }

  /** Returns true if the difference still matters after allowing for the choice of rows. */
  boolean isClearlyWorseThan(FitQuality other) {
    int count = folds.size();
    if (count < 2 || count != other.folds.size()) {
      return !isAboutAsGoodAs(other);
    }
    double[] gaps =
        IntStream.range(0, count).mapToDouble(k -> folds.get(k) - other.folds.get(k)).toArray();
    double mean = Arrays.stream(gaps).sum() / count;
    double variance =
        Arrays.stream(gaps).map(gap -> (gap - mean) * (gap - mean)).sum() / (count - 1);
    double atBest = value - STANDARD_ERRORS * Math.sqrt(variance / count);
    return !new FitQuality(metric, atBest, folds).isAboutAsGoodAs(other);
  }
}
