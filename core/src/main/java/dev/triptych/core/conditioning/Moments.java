package dev.triptych.core.conditioning;

import java.io.Serializable;

/**
 * Weighted means and variances of the non-zero values of some columns. Unlike {@link
 * dev.triptych.core.data.FeatureStatistics}, they are the same for dense and sparse storage.
 */
final class Moments implements Serializable {
  private final long[] counts;
  private final double[] weights;
  private final double[] means;
  private final double[] squaredDeviations;

  Moments(int numColumns) {
    counts = new long[numColumns];
    weights = new double[numColumns];
    means = new double[numColumns];
    squaredDeviations = new double[numColumns];
  }

  void add(int column, double value, double weight) {
    if (value != 0 && value == means[column] && weight > 0) {
      weights[column] += weight;
      counts[column]++;
    } else if (value != 0) {
      merge(column, 1, weight, value, 0);
    }
  }

  void merge(Moments other) {
    for (int j = 0; j < counts.length; j++) {
      merge(j, other.counts[j], other.weights[j], other.means[j], other.squaredDeviations[j]);
    }
  }

  /** Uses the update of Chan, Golub and LeVeque (1979), in which large means do not cancel. */
  private void merge(int j, long count, double weight, double mean, double squares) {
    if (weight > 0) {
      double share = weight / (weights[j] + weight);
      double delta = mean - means[j];
      squaredDeviations[j] += squares + delta * delta * weights[j] * share;
      means[j] += delta * share;
      weights[j] += weight;
      counts[j] += count;
    }
  }

  int numColumns() {
    return counts.length;
  }

  long numNonZeros(int j) {
    return counts[j];
  }

  /** Returns true if all non-zero values are equal, as in a one-hot column. */
  boolean isIndicator(int j) {
    return squaredDeviations[j] == 0;
  }

  double meanSquareOfNonZeros(int j) {
    return counts[j] == 0 ? 0 : squaredDeviations[j] / weights[j] + means[j] * means[j];
  }

  /** Returns the mean over rows of this total weight, zeros included. */
  double mean(int j, double totalWeight) {
    return means[j] * (weights[j] / totalWeight);
  }

  /** Returns the variance over rows of this total weight, zeros included. */
  double variance(int j, double totalWeight) {
    double share = weights[j] / totalWeight;
    return squaredDeviations[j] / totalWeight + means[j] * means[j] * share * (1 - share);
  }
}
