package dev.triptych.experiment;

import dev.triptych.report.FitQuality;
import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import java.util.function.DoubleUnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** The weighted mean of a loss, also on random folds of the rows. A class, for Kryo. */
final class FoldedLoss implements Serializable {
  static final int NUM_FOLDS = 20;
  private static final long serialVersionUID = 1L;

  private final double[] losses = new double[NUM_FOLDS];
  private final double[] weights = new double[NUM_FOLDS];
  private int next;

  /** Adds to the folds in turn, so that the same rows in the same order get the same folds. */
  FoldedLoss add(double weightedLoss, double weight) {
    losses[next] += weightedLoss;
    weights[next] += weight;
    next = (next + 1) % NUM_FOLDS;
    return this;
  }

  FoldedLoss merge(FoldedLoss other) {
    Arrays.setAll(losses, k -> losses[k] + other.losses[k]);
    Arrays.setAll(weights, k -> weights[k] + other.weights[k]);
    return this;
  }

  /** Returns a function of the mean, or null without rows. */
  @Nullable FitQuality quality(String metric, DoubleUnaryOperator ofMean) {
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
