package dev.triptych.core.conditioning;

import dev.triptych.core.data.ExampleBlock;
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

  final @Nullable Moments features;
  final Moments labels = new Moments(1);
  long numRows;
  double totalWeight;
  private double squaredWeights;

  /** Creates an empty profile; with {@code numFeatures} 0 it covers only labels and weights. */
  public DataProfile(int numFeatures) {
    features = numFeatures == 0 ? null : new Moments(numFeatures);
  }

  /** Adds the rows of a block. */
  public void add(ExampleBlock block) {
    numRows += block.numRows();
    for (int r = 0; r < block.numRows(); r++) {
      double weight = block.weight(r);
      totalWeight += weight;
      squaredWeights += weight * weight;
      labels.add(0, block.label(r), weight);
      for (int k = 0; features != null && k < block.rowLength(r); k++) {
        features.add(block.columnAt(r, k), block.valueAt(r, k), weight);
      }
    }
  }

  /** Adds the rows of another profile of the same width, and returns this one. */
  public DataProfile merge(DataProfile other) {
    numRows += other.numRows;
    totalWeight += other.totalWeight;
    squaredWeights += other.squaredWeights;
    labels.merge(other.labels);
    if (features != null && other.features != null) {
      features.merge(other.features);
    }
    return this;
  }

  /** Returns true if a mostly non-zero column has values that stall unconditioned training. */
  public boolean hasLargeColumn() {
    for (int j = 0; features != null && j < features.numColumns(); j++) {
      if (2 * features.numNonZeros(j) > numRows
          && features.meanSquareOfNonZeros(j) > LARGE_VALUE * LARGE_VALUE) {
        return true;
      }
    }
    return false;
  }

  /** Returns true if a few rows hold most of the weight; see {@link RowSplitting}. */
  public boolean hasHeavyTailedWeights() {
    return totalWeight * totalWeight / squaredWeights < MIN_EFFECTIVE_SHARE * (double) numRows;
  }
}
