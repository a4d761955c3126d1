package dev.triptych.core.conditioning;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/**
 * The statistics of features, labels and row weights that decide how a problem is conditioned.
 * Collected block by block and merged. Not thread-safe.
 */
public final class DataProfile implements Serializable {
  /** Weights are heavy-tailed when the effective sample size is below this share of the rows. */
  private static final double MIN_EFFECTIVE_SHARE = 0.25;

  private static final double LARGE_VALUE = 100;

  final FeatureStatistics labels;
  private final @Nullable FeatureStatistics features;

  /** Creates an empty profile; with {@code numFeatures} 0 it covers only labels and weights. */
  public DataProfile(int numFeatures) {
    this(new FeatureStatistics(1), numFeatures == 0 ? null : new FeatureStatistics(numFeatures));
  }

  /** Takes over the statistics of the labels, as one feature, and those of the features, if any. */
  public DataProfile(FeatureStatistics labels, @Nullable FeatureStatistics features) {
    this.labels = labels;
    this.features = features;
  }

  /** Adds the rows of a block. */
  public void add(ExampleBlock block) {
    labels.addLabels(block);
    if (features != null) {
      features.add(block);
    }
  }

  public FeatureStatistics labels() {
    return labels;
  }

  public @Nullable FeatureStatistics features() {
    return features;
  }

  DataProfile scaled(double[] factors) {
    return features == null ? this : new DataProfile(labels, features.scaled(factors));
  }

  /** Returns true if a mostly non-zero column has values that stall unconditioned training. */
  public boolean hasLargeColumn() {
    for (int j = 0; features != null && j < features.numFeatures(); j++) {
      if (2 * features.numNonZeros(j) > features.numRows()
          && features.meanSquareOfNonZeros(j) > LARGE_VALUE * LARGE_VALUE) {
        return true;
      }
    }
    return false;
  }

  /** Returns true if a few rows hold most of the weight; see {@link RowSplitting}. */
  public boolean hasHeavyTailedWeights() {
    return labels.effectiveSampleSize() < MIN_EFFECTIVE_SHARE * (double) labels.numRows();
  }
}
