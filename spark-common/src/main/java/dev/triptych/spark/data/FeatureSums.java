package dev.triptych.spark.data;

import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureStatistics;

/** Per-feature summaries of a data set. Each is one Spark job with one result on the driver. */
final class FeatureSums {
  private static final long STATISTICS_BYTES = 48;

  private FeatureSums() {}

  static FeatureStatistics statistics(WorkerBlocks data, int numFeatures) {
    HeapLimit.check(
        data.context(),
        "computing feature statistics",
        numFeatures,
        2.0 * STATISTICS_BYTES * numFeatures,
        2.0 * STATISTICS_BYTES * numFeatures);
    return data.summarize(
        blocks -> {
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
