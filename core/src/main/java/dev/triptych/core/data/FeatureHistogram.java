package dev.triptych.core.data;

import java.io.Serializable;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The features that occur in some rows, and the number of rows that store each. Immutable. */
public final class FeatureHistogram implements Serializable {
  private static final long serialVersionUID = 1L;

  /** Up to this width, counting uses one array over all features. */
  private static final int MAX_DIRECT = 1 << 22;

  private final int[] features;
  private final long[] counts;

  /** Takes over distinct features in ascending order, and their counts. */
  public FeatureHistogram(int[] features, long[] counts) {
    this.features = features;
    this.counts = counts;
  }

  /** Counts the rows of some blocks, holding one block at a time. */
  public static FeatureHistogram of(Iterator<ExampleBlock> blocks, int numFeatures) {
    if (numFeatures <= MAX_DIRECT) {
      long[] all = new long[numFeatures];
      blocks.forEachRemaining(
          block -> {
            RowStorage rows = block.rows();
            if (rows.columns == null) {
              for (int j = 0; j < rows.numFeatures; j++) {
                all[j] += rows.numRows;
              }
            } else {
              for (int column : rows.columns) {
                all[column]++;
              }
            }
          });
      return new FeatureHistogram(
          IntStream.range(0, numFeatures).filter(j -> all[j] > 0).toArray(),
          Arrays.stream(all).filter(count -> count > 0).toArray());
    }
    return sum(blocks, FeatureHistogram::of);
  }

  /**
   * Adds up the histograms of some parts. Merging those of similar size keeps the cost at O(n log
   * n).
   */
  public static <T> FeatureHistogram sum(
      Iterator<T> parts, Function<T, FeatureHistogram> histogram) {
    Deque<FeatureHistogram> stack = new ArrayDeque<>();
    while (parts.hasNext()) {
      FeatureHistogram top = histogram.apply(parts.next());
      while (!stack.isEmpty() && stack.getFirst().features.length / 2 <= top.features.length) {
        top = stack.pop().merge(top);
      }
      stack.push(top);
    }
    return stack.stream()
        .reduce(new FeatureHistogram(new int[0], new long[0]), FeatureHistogram::merge);
  }

  /** Counts the rows of one block, in memory proportional to its values. */
  public static FeatureHistogram of(ExampleBlock block) {
    int[] sorted =
        Objects.requireNonNull(block.withLayout(block.numFeatures(), false).rows().columns).clone();
    Arrays.sort(sorted);
    long[] counts = new long[Math.min(sorted.length, block.numFeatures())];
    int size = 0;
    for (int feature : sorted) {
      if (size == 0 || feature != sorted[size - 1]) {
        sorted[size++] = feature;
      }
      counts[size - 1]++;
    }
    return new FeatureHistogram(Arrays.copyOf(sorted, size), Arrays.copyOf(counts, size));
  }

  /** Returns the counts of some ascending features, all of which occur. */
  public long[] countsOf(int[] some) {
    return Arrays.stream(some).mapToLong(j -> counts[Arrays.binarySearch(features, j)]).toArray();
  }

  /** Returns the features of two ascending sets, ascending. */
  public static int[] union(int[] a, int[] b) {
    return new FeatureHistogram(a, new long[a.length])
        .merge(new FeatureHistogram(b, new long[b.length]))
        .features;
  }

  /** Returns the histogram of the rows of both. */
  public FeatureHistogram merge(FeatureHistogram other) {
    int[] union = new int[features.length + other.features.length];
    long[] sums = new long[union.length];
    int size = 0;
    for (int a = 0, b = 0; a < features.length || b < other.features.length; size++) {
      int mine = a < features.length ? features[a] : Integer.MAX_VALUE;
      int theirs = b < other.features.length ? other.features[b] : Integer.MAX_VALUE;
      union[size] = Math.min(mine, theirs);
      sums[size] = (mine <= theirs ? counts[a++] : 0) + (theirs <= mine ? other.counts[b++] : 0);
    }
    return new FeatureHistogram(Arrays.copyOf(union, size), Arrays.copyOf(sums, size));
  }

  /** Returns the counts by feature, including those that do not occur. */
  public long[] countsOfAll(int numFeatures) {
    long[] all = new long[numFeatures];
    for (int k = 0; k < features.length; k++) {
      all[features[k]] = counts[k];
    }
    return all;
  }

  /** Returns the features in ascending order; not a copy. */
  public int[] features() {
    return features;
  }

  /** Returns the counts in the order of {@link #features}; not a copy. */
  public long[] counts() {
    return counts;
  }
}
