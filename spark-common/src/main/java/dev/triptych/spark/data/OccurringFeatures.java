package dev.triptych.spark.data;

import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureIndex;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.spark.cluster.TreeReduction;
import java.io.Serializable;
import java.util.Arrays;

/**
 * The statistics of only those features that some rows store. Internal; a plain class, for Kryo.
 */
public final class OccurringFeatures implements Serializable {
  private static final long serialVersionUID = 1L;

  private final int[] features;
  private final FeatureStatistics statistics;

  /** Column k of the statistics is the k-th of the ascending features. */
  OccurringFeatures(int[] features, FeatureStatistics statistics) {
    this.features = features;
    this.statistics = statistics;
  }

  /** Merges large statistics range by range, so that no executor holds those of all features. */
  static OccurringFeatures of(WorkerBlocks data, int numFeatures, long numStored) {
    int numWorkers = data.layout.groups().length;
    long bytesEach = FeatureSums.STATISTICS_BYTES * Math.min(numFeatures, numStored / numWorkers);
    if (TreeReduction.fitsDriver(data.context(), numWorkers, bytesEach)
        && !RangeReduction.isNeeded(data.context(), bytesEach)) {
      return data.summarizeWorkers(
          rows -> ofWorker(rows, numFeatures), OccurringFeatures::merge, bytesEach);
    }
    int[] all = FeatureSums.histogram(data, numFeatures, numStored).features();
    int[] bounds = RangeReduction.bounds(data.context(), all.length, numWorkers * bytesEach);
    int[] firstFeatures =
        Arrays.stream(bounds).map(k -> k < all.length ? all[k] : numFeatures).toArray();
    return new OccurringFeatures(
        all,
        RangeReduction.reduce(
            data.summaries(
                rows -> ofWorker(rows, numFeatures), OccurringFeatures::merge, bytesEach),
            bounds,
            (own, range) -> own.slice(firstFeatures[range], firstFeatures[range + 1]),
            OccurringFeatures::merge,
            numWorkers,
            OccurringFeatures::statistics));
  }

  /** Counts the features, and then reads the rows again for their statistics. */
  private static OccurringFeatures ofWorker(WorkerRows rows, int numFeatures) {
    int[] own = FeatureHistogram.of(rows.iterator(), numFeatures).features();
    HeapLimit.check(
        "computing feature statistics",
        own.length,
        2.0 * FeatureSums.STATISTICS_BYTES * own.length);
    return new OccurringFeatures(
        own,
        FeatureSums.statistics(rows.map(new FeatureIndex(own)::renumber).iterator(), own.length));
  }

  private OccurringFeatures merge(OccurringFeatures other) {
    int[] union = FeatureHistogram.union(features, other.features);
    return new OccurringFeatures(union, over(union).merge(other.over(union)));
  }

  private FeatureStatistics over(int[] all) {
    FeatureIndex index = new FeatureIndex(all);
    return statistics.renumbered(k -> index.positionOf(features[k]), all.length);
  }

  /** Returns the statistics of the features from {@code first} to before {@code end}. */
  private OccurringFeatures slice(int first, int end) {
    int from = positionFrom(first);
    int to = positionFrom(end);
    return new OccurringFeatures(
        Arrays.copyOfRange(features, from, to), statistics.slice(from, to));
  }

  private int positionFrom(int feature) {
    int found = Arrays.binarySearch(features, feature);
    return found < 0 ? -found - 1 : found;
  }

  /** Returns the features in ascending order; not a copy. */
  public int[] features() {
    return features;
  }

  public FeatureStatistics statistics() {
    return statistics;
  }
}
