package dev.triptych.core.metrics;

import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * How good a model is on held-out rows.
 *
 * @param metric a loss, or NDCG
 * @param folds its values on parts of the rows, the same for all candidates; may be empty
 * @param usual further metrics by name, which decide nothing
 */
public record FitQuality(
    String metric, double value, List<Double> folds, Map<String, Double> usual) {
  private static final double TOLERANCE = 0.02;

  /** A few hits decide an NDCG. */
  private static final double TOLERANCE_OF_RANKINGS = 0.1;

  private static final double STANDARD_ERRORS = 2;

  public FitQuality(String metric, double value, List<Double> folds) {
    this(metric, value, folds, Map.of());
  }

  /** Adds the usual metric, unless it is undefined, as the AUC of one class is. */
  public FitQuality with(Metric other, double itsValue) {
    return Double.isFinite(itsValue)
        ? new FitQuality(metric, value, folds, Map.of(other.label, itsValue))
        : this;
  }

  public boolean isAboutAsGoodAs(FitQuality other) {
    return metric.equals(Metric.NDCG.label)
        ? value >= (1 - TOLERANCE_OF_RANKINGS) * other.value
        : value <= other.value + TOLERANCE * Math.abs(other.value);
  }

  /** Returns true if the difference still matters after allowing for the choice of rows. */
  public boolean isClearlyWorseThan(FitQuality other) {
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

  /** The weighted mean of a loss, also on random folds of the rows. A class, for Kryo. */
  public static final class FoldedLoss implements Serializable {
    public static final int NUM_FOLDS = 20;
    private static final long serialVersionUID = 1L;

    private final double[] losses = new double[NUM_FOLDS];
    private final double[] weights = new double[NUM_FOLDS];
    private int next;

    /** Adds to the folds in turn, so that the same rows in the same order get the same folds. */
    public FoldedLoss add(double weightedLoss, double weight) {
      losses[next] += weightedLoss;
      weights[next] += weight;
      next = (next + 1) % NUM_FOLDS;
      return this;
    }

    public FoldedLoss merge(FoldedLoss other) {
      Arrays.setAll(losses, k -> losses[k] + other.losses[k]);
      Arrays.setAll(weights, k -> weights[k] + other.weights[k]);
      return this;
    }

    /** Returns a function of the mean, or null without rows. */
    public @Nullable FitQuality quality(String metric, DoubleUnaryOperator ofMean) {
      double weight = Arrays.stream(weights).sum();
      if (weight == 0) {
        return null;
      }
      double value = ofMean.applyAsDouble(Arrays.stream(losses).sum() / weight);
      if (!Double.isFinite(value)) {
        return new FitQuality(metric, Float.MAX_VALUE, List.of());
      }
      return new FitQuality(
          metric,
          value,
          IntStream.range(0, NUM_FOLDS)
              .filter(k -> weights[k] > 0)
              .mapToObj(k -> ofMean.applyAsDouble(losses[k] / weights[k]))
              .toList());
    }
  }
}
