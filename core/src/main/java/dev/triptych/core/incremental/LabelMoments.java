package dev.triptych.core.incremental;

import dev.triptych.core.data.FeatureStatistics;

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
