package dev.triptych.core.plan;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import org.jspecify.annotations.Nullable;

/**
 * What the planner knows about data that has been assigned to workers.
 *
 * @param meanSquaredNorm (1/n) Σ c_i ‖x_i‖², with the row weights c
 * @param profile statistics of labels and features; null if they were not collected
 * @param sample evenly spaced rows of all workers; null if they were not collected
 */
public record DataSummary(
    Layout layout,
    long numRows,
    int numFeatures,
    long numStored,
    double meanSquaredNorm,
    @Nullable DataProfile profile,
    @Nullable ExampleBlock sample) {

  /** Which statistics a summary collects. */
  public enum Statistics {
    NONE,
    LABELS,
    /** Also those of the features, unless all values are 0 or 1. */
    SCALES,
    ALL
  }

  /** Returns the size of a worker's share of the sample, which must fit on the driver. */
  public static int sampledRows(double valuesPerRow, int numWorkers) {
    double rows = Math.min(StepSizeProbe.ROWS, (1 << 22) / Math.max(1, valuesPerRow));
    return Math.max(1, (int) rows / numWorkers);
  }

  public int numWorkers() {
    return layout.workers().value();
  }

  public double valuesPerRow() {
    return (double) numStored / (double) numRows;
  }

  public double density() {
    return valuesPerRow() / numFeatures;
  }

  /** Returns null if all values are 0 or 1, or if the statistics were not collected. */
  @Nullable FeatureStatistics features() {
    return profile == null ? null : profile.features();
  }
}
