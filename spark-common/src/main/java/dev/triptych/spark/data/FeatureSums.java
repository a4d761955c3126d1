package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureStatistics;
import java.util.Iterator;
import org.roaringbitmap.RoaringBitmap;

/** Per-feature summaries of a data set. Each is one Spark job with one result on the driver. */
final class FeatureSums {
  static final long STATISTICS_BYTES = 48;
  private static final int MAX_NARROW = 1 << 12;

  private FeatureSums() {}

  static FeatureStatistics statistics(WorkerBlocks data, int numFeatures) {
    return statistics(data, numFeatures, numFeatures > MAX_NARROW);
  }

  /** Without {@code countsOnes}, rows are added one by one, which rounds differently. */
  static FeatureStatistics statistics(WorkerBlocks data, int numFeatures, boolean countsOnes) {
    checkHeap(data, numFeatures);
    return data.summarize(
        blocks -> statistics(blocks, numFeatures, countsOnes),
        FeatureStatistics::merge,
        STATISTICS_BYTES * numFeatures);
  }

  static FeatureStatistics statistics(Iterator<ExampleBlock> blocks, int numFeatures) {
    return statistics(blocks, numFeatures, numFeatures > MAX_NARROW);
  }

  private static FeatureStatistics statistics(
      Iterator<ExampleBlock> blocks, int numFeatures, boolean countsOnes) {
    if (countsOnes) {
      return FeatureStatistics.ofWide(blocks, numFeatures);
    }
    FeatureStatistics statistics = new FeatureStatistics(numFeatures);
    blocks.forEachRemaining(statistics::add);
    return statistics;
  }

  static FeatureHistogram histogram(WorkerBlocks data, int numFeatures, long numStored) {
    return data.summarize(
        blocks -> FeatureHistogram.of(blocks, numFeatures),
        FeatureHistogram::merge,
        (Integer.BYTES + Long.BYTES) * Math.min(numFeatures, numStored));
  }

  static RoaringBitmap stored(WorkerBlocks data, int numFeatures) {
    return data.summarize(
        blocks -> {
          RoaringBitmap features = new RoaringBitmap();
          blocks.forEachRemaining(
              block -> block.forEachEntry((row, column, value) -> features.add(column)));
          return features;
        },
        (features, more) -> {
          features.or(more);
          return features;
        },
        numFeatures / Byte.SIZE);
  }

  static void checkHeap(WorkerBlocks data, int numFeatures) {
    double numBytes = 2.0 * STATISTICS_BYTES * numFeatures;
    HeapLimit.check(
        data.context(), "computing feature statistics", numFeatures, numBytes, numBytes);
  }
}
