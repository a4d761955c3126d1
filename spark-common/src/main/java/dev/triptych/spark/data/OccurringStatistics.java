package dev.triptych.spark.data;

import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureIndex;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.data.OccurringFeatures;
import dev.triptych.spark.rdd.HeapReservation;
import dev.triptych.spark.rdd.PiecewiseCollect;
import dev.triptych.spark.rdd.TreeReduction;
import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.HashPartitioner;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import scala.Tuple2;

/** Computes the statistics of the features that occur in a data set. */
final class OccurringStatistics {
  /** What one task merges, from all workers together. */
  private static final long RANGE_BYTES = 16L << 20;

  private OccurringStatistics() {}

  /** Merges large statistics range by range, so that no executor holds those of all features. */
  static OccurringFeatures of(WorkerBlocks data, int numFeatures, long numStored) {
    int numWorkers = data.layout.groups().length;
    long bytesEach = FeatureSums.STATISTICS_BYTES * Math.min(numFeatures, numStored / numWorkers);
    if (TreeReduction.fitsDriver(data.context(), numWorkers, bytesEach)) {
      return data.summarizeWorkers(
          rows -> ofWorker(rows, numFeatures), OccurringFeatures::merge, bytesEach);
    }
    FeatureHistogram all = FeatureSums.histogram(data, numFeatures, numStored);
    int[] features = all.features();
    long rangeBytes = Math.min(RANGE_BYTES, PiecewiseCollect.maxResultBytes(data.context()) / 4);
    EvenRanges ranges =
        new EvenRanges(
            features.length,
            (int) Math.min(features.length, 1 + numWorkers * bytesEach / rangeBytes));
    int[] bounds =
        IntStream.rangeClosed(0, ranges.count())
            .map(
                range -> range < ranges.count() ? features[(int) ranges.start(range)] : numFeatures)
            .toArray();
    FeatureStatistics total = new FeatureStatistics(features.length);
    PiecewiseCollect.forEach(
        byRange(data, numFeatures, bounds, bytesEach),
        FeatureSums.STATISTICS_BYTES * features.length,
        "feature statistics",
        part -> {
          int first = Arrays.binarySearch(features, part.features()[0]);
          part.statistics().copyTo(total, 0, part.features().length, k -> first + k);
        });
    return new OccurringFeatures(all, total);
  }

  /** Merges in the order of the workers, so that sums repeat bit for bit. */
  private static JavaRDD<OccurringFeatures> byRange(
      WorkerBlocks data, int numFeatures, int[] bounds, long bytesEach) {
    int count = bounds.length - 1;
    return data.workers()
        .flatMapToPair(
            rows -> {
              OccurringFeatures own;
              try (HeapReservation unused = new HeapReservation(2 * bytesEach)) {
                own = ofWorker(rows, numFeatures);
              }
              int worker = TaskContext.getPartitionId();
              return IteratorUtils.transformedIterator(
                  IntStream.range(0, count).iterator(),
                  range ->
                      new Tuple2<>(
                          range,
                          new Tuple2<>(worker, own.slice(bounds[range], bounds[range + 1]))));
            })
        .partitionBy(new HashPartitioner(count))
        .values()
        .mapPartitions(
            parts ->
                IteratorUtils.toList(parts).stream()
                    .sorted(Comparator.comparingInt(Tuple2::_1))
                    .map(Tuple2::_2)
                    .reduce(OccurringFeatures::merge)
                    .stream()
                    .iterator());
  }

  /** Counts the features, and then reads the rows again for their statistics. */
  private static OccurringFeatures ofWorker(WorkerRows rows, int numFeatures) {
    FeatureHistogram own = FeatureHistogram.of(rows.iterator(), numFeatures);
    FeatureIndex index = new FeatureIndex(own.features());
    int width = own.features().length;
    HeapLimit.check(
        "computing feature statistics", width, 2.0 * FeatureSums.STATISTICS_BYTES * width);
    return new OccurringFeatures(
        own, FeatureSums.statistics(rows.map(index::renumber).iterator(), width));
  }
}
