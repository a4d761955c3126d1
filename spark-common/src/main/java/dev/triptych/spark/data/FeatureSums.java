package dev.triptych.spark.data;

import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureStatistics;

/** Per-feature summaries of a data set. Each is one Spark job with one result on the driver. */
final class FeatureSums {
  private static final long STATISTICS_BYTES = 48;
  private static final int MAX_NARROW = 1 << 12;

  private FeatureSums() {}

  static FeatureStatistics statistics(WorkerBlocks data, int numFeatures) {
    return statistics(data, numFeatures, numFeatures > MAX_NARROW);
  }

  /** Without {@code countsOnes}, rows are added one by one, which rounds differently. */
  static FeatureStatistics statistics(WorkerBlocks data, int numFeatures, boolean countsOnes) {
    HeapLimit.check(
        data.context(),
        "computing feature statistics",
        numFeatures,
        2.0 * STATISTICS_BYTES * numFeatures,
        2.0 * STATISTICS_BYTES * numFeatures);
    return data.summarize(
        blocks -> {
          if (countsOnes) {
            return FeatureStatistics.ofWide(blocks, numFeatures);
          }
          FeatureStatistics statistics = new FeatureStatistics(numFeatures);
          blocks.forEachRemaining(statistics::add);
          return statistics;
        },
        FeatureStatistics::merge,
        STATISTICS_BYTES * numFeatures);
  }

  static FeatureHistogram histogram(WorkerBlocks data, int numFeatures, long numStored) {
    return data.summarize(
        blocks -> FeatureHistogram.of(blocks, numFeatures),
        FeatureHistogram::merge,
        (Integer.BYTES + Long.BYTES) * Math.min(numFeatures, numStored));
  }
}
