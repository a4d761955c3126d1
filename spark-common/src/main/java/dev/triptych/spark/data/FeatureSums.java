package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.plan.ReplicaCosts.TouchedFeatures;
import dev.triptych.spark.cluster.TreeReduction;
import java.util.Arrays;
import java.util.Iterator;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.Function;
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
    Function<WorkerRows, FeatureStatistics> ofWorker =
        rows -> statistics(rows.iterator(), numFeatures, countsOnes);
    if (!RangeReduction.isNeeded(data.context(), bytesEach)) {
      return data.summarizeWorkers(ofWorker, FeatureStatistics::merge, bytesEach);
    }
    JavaRDD<FeatureStatistics> parts =
        data.summaries(ofWorker, FeatureStatistics::merge, bytesEach);
    int[] bounds =
        RangeReduction.bounds(data.context(), numFeatures, parts.getNumPartitions() * bytesEach);
    return RangeReduction.reduce(
        parts,
        bounds,
        (own, range) -> own.slice(bounds[range], bounds[range + 1]),
        FeatureStatistics::merge,
        // Checkpoints depend on the rounding.
        TreeReduction.fanIn(parts, bytesEach, data.layout.aggregationDepth()),
        part -> part);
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

  /** Counts the features in samples of the rows. */
  static TouchedFeatures touched(WorkerBlocks data, int numFeatures) {
    RoaringBitmap[] samples =
        data.summarize(
            blocks -> {
              RoaringBitmap[] found = new RoaringBitmap[TouchedFeatures.NUM_SAMPLES];
              Arrays.setAll(found, k -> new RoaringBitmap());
              blocks.forEachRemaining(block -> sample(block, found));
              return found;
            },
            (found, more) -> {
              Arrays.setAll(found, k -> RoaringBitmap.or(found[k], more[k]));
              return found;
            },
            numFeatures);
    return new TouchedFeatures(Arrays.stream(samples).map(RoaringBitmap::getCardinality).toList());
  }

  /** Draws rows by their content, so that the plan does not depend on the input's partitions. */
  private static void sample(ExampleBlock block, RoaringBitmap[] samples) {
    for (int row = 0; row < block.numRows(); row++) {
      long hash = block.rowHash(row);
      for (int k = 0; k < samples.length && hash % TouchedFeatures.RATIO == 0; k++) {
        hash /= TouchedFeatures.RATIO;
        for (int e = 0; e < block.rowLength(row); e++) {
          samples[k].add(block.columnAt(row, e));
        }
      }
    }
  }

  static void checkHeap(WorkerBlocks data, int numFeatures) {
    double numBytes = 2.0 * STATISTICS_BYTES * numFeatures;
    HeapLimit.check(
        data.context(), "computing feature statistics", numFeatures, numBytes, numBytes);
  }
}
