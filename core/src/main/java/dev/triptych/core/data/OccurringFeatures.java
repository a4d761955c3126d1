package dev.triptych.core.data;

import java.io.Serializable;
import java.util.Arrays;

/** The statistics of only those features that some rows store. A plain class, for Kryo. */
public final class OccurringFeatures implements Serializable {
  private static final long serialVersionUID = 1L;

  private final FeatureHistogram histogram;
  private final FeatureStatistics statistics;

  /** Column k of the statistics is the k-th feature of the histogram. */
  public OccurringFeatures(FeatureHistogram histogram, FeatureStatistics statistics) {
    this.histogram = histogram;
    this.statistics = statistics;
  }

  /** Returns the statistics of the rows of both. */
  public OccurringFeatures merge(OccurringFeatures other) {
    FeatureHistogram union = histogram.merge(other.histogram);
    return new OccurringFeatures(union, over(union.features()).merge(other.over(union.features())));
  }

  /** Returns the statistics of the features from {@code first} to before {@code end}. */
  public OccurringFeatures slice(int first, int end) {
    int from = positionFrom(first);
    int to = positionFrom(end);
    FeatureStatistics part = new FeatureStatistics(to - from);
    statistics.copyTo(part, from, to, k -> k - from);
    return new OccurringFeatures(
        new FeatureHistogram(
            Arrays.copyOfRange(features(), from, to),
            Arrays.copyOfRange(histogram.counts(), from, to)),
        part);
  }

  private int positionFrom(int feature) {
    int found = Arrays.binarySearch(features(), feature);
    return found < 0 ? -found - 1 : found;
  }

  private FeatureStatistics over(int[] all) {
    FeatureIndex index = new FeatureIndex(all);
    return statistics.renumbered(k -> index.positionOf(features()[k]), all.length);
  }

  /** Returns the features in ascending order; not a copy. */
  public int[] features() {
    return histogram.features();
  }

  public FeatureStatistics statistics() {
    return statistics;
  }
}
