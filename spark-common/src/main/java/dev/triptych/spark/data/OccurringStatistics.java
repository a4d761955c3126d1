package dev.triptych.spark.data;

import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureIndex;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.data.OccurringFeatures;
import dev.triptych.spark.cluster.TreeReduction;
import java.util.Arrays;

/** Computes the statistics of the features that occur in a data set. */
final class OccurringStatistics {
  private OccurringStatistics() {}

  /** Merges large statistics range by range, so that no executor holds those of all features. */
  static OccurringFeatures of(WorkerBlocks data, int numFeatures, long numStored) {
    int numWorkers = data.layout.groups().length;
    long bytesEach = FeatureSums.STATISTICS_BYTES * Math.min(numFeatures, numStored / numWorkers);
    if (TreeReduction.fitsDriver(data.context(), numWorkers, bytesEach)
        && !RangeReduction.isNeeded(data.context(), bytesEach)) {
      return data.summarizeWorkers(
          rows -> ofWorker(rows, numFeatures), OccurringFeatures::merge, bytesEach);
    }
    FeatureHistogram all = FeatureSums.histogram(data, numFeatures, numStored);
    int[] features = all.features();
    int[] bounds = RangeReduction.bounds(data.context(), features.length, numWorkers * bytesEach);
    int[] firstFeatures =
        Arrays.stream(bounds).map(k -> k < features.length ? features[k] : numFeatures).toArray();
    FeatureStatistics total = new FeatureStatistics(features.length);
    RangeReduction.forEach(
        data.summaries(rows -> ofWorker(rows, numFeatures), OccurringFeatures::merge, bytesEach),
        bounds,
        (own, range) -> own.slice(firstFeatures[range], firstFeatures[range + 1]),
        OccurringFeatures::merge,
        numWorkers,
        (part, first) ->
            part.statistics().copyTo(total, 0, part.features().length, k -> first + k));
    return new OccurringFeatures(all, total);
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
