package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.spark.cluster.TreeReduction;
import java.util.Iterator;
import org.apache.spark.api.java.JavaRDD;
import org.roaringbitmap.RoaringBitmap;

/**
 * Per-feature summaries of a data set. Each runs Spark jobs and returns one result to the driver.
 */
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
    long bytesEach = STATISTICS_BYTES * numFeatures;
    int depth = data.layout.aggregationDepth();
    JavaRDD<FeatureStatistics> parts =
        data.summaries(
            rows -> statistics(rows.iterator(), numFeatures, countsOnes),
            FeatureStatistics::merge,
            bytesEach);
    if (!RangeReduction.isNeeded(data.context(), bytesEach)) {
      return TreeReduction.reduce(parts, FeatureStatistics::merge, bytesEach, depth);
    }
    int[] bounds =
        RangeReduction.bounds(data.context(), numFeatures, parts.getNumPartitions() * bytesEach);
    FeatureStatistics total = new FeatureStatistics(numFeatures);
    RangeReduction.forEach(
        parts,
        bounds,
        (own, range) -> slice(own, bounds[range], bounds[range + 1]),
        FeatureStatistics::merge,
        TreeReduction.fanIn(parts, bytesEach, depth), // Checkpoints depend on the rounding.
        (part, first) -> part.copyTo(total, 0, part.numFeatures(), k -> first + k));
    return total;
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

  private static FeatureStatistics slice(FeatureStatistics whole, int from, int to) {
    FeatureStatistics part = new FeatureStatistics(to - from);
    whole.copyTo(part, from, to, j -> j - from);
    return part;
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
