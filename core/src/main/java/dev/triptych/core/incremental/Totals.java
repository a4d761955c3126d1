package dev.triptych.core.incremental;

import dev.triptych.core.conditioning.Standardization;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.model.Model;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The part of a learner's state that belongs to no single weight.
 *
 * @param numFeatures the size of the vectors; 0 for ratings, whose features are any IDs
 * @param centered the ascending features from which their means are subtracted
 * @param age the half-lives that have passed
 * @param precision of the estimated prior
 * @param shifts for each intercept, the sum of all changes of a row's mean slope and mean
 *     curvature. Features are stored without their share, so it also reaches those that a batch
 *     lacks
 * @param isDrifting whether the latest batch has shown drift
 */
@SuppressWarnings("ArrayRecordComponent")
public record Totals(
    int numFeatures,
    int[] centered,
    double[] means,
    LabelMoments labels,
    double age,
    double precision,
    double @Nullable [] shifts,
    boolean isDrifting) {
  /** Returns the state before the first batch, whose columns are these features. */
  public static Totals first(Model model, int numFeatures, long[] keys, FeatureStatistics columns) {
    int[] centered = IncrementalPlan.centered(model, columns, numFeatures);
    return first(
        numFeatures,
        Arrays.stream(centered).map(j -> (int) keys[j]).toArray(),
        Arrays.stream(centered).mapToDouble(columns::mean).toArray(),
        columns);
  }

  /** The same for a learner that centers no feature. */
  public static Totals uncentered(int numFeatures, FeatureStatistics columns) {
    return first(numFeatures, new int[0], new double[0], columns);
  }

  private static Totals first(
      int numFeatures, int[] centered, double[] means, FeatureStatistics columns) {
    return new Totals(
        numFeatures,
        centered,
        means,
        new LabelMoments(0, 0, 0),
        0,
        IncrementalPlan.firstPrecision(columns),
        null,
        false);
  }

  /** Returns the features that a batch needs even if it does not store them. */
  int[] required(Model model) {
    return IncrementalPlan.isCoupled(model, numFeatures)
        ? IntStream.range(0, numFeatures).toArray()
        : centered;
  }

  /**
   * Returns the change of variables of a model over these features, which include the centered
   * ones.
   */
  Standardization change(Model model, long[] keys, double[] factors, double labelUnit) {
    int[] columns = Arrays.stream(centered).map(j -> Arrays.binarySearch(keys, j)).toArray();
    return Standardization.of(model, factors, columns, means, labelUnit);
  }

  /** The total weight of some rows, and the mean and variance of their labels. */
  public record LabelMoments(double weight, double mean, double variance) {
    /** Adds a batch after the weight of these rows has been multiplied by {@code fade}. */
    LabelMoments plus(FeatureStatistics labels, double fade) {
      double total = fade * weight + labels.weightSum();
      double share = labels.weightSum() / total;
      double shift = labels.mean(0) - mean;
      return new LabelMoments(
          total,
          mean + share * shift,
          (1 - share) * (variance + share * shift * shift) + share * labels.variance(0));
    }

    /** Returns the standard deviation, or 1 while all labels are equal. */
    public double unit() {
      return variance > 0 ? Math.sqrt(variance) : 1;
    }
  }
}
