package dev.triptych.ml.tuning;

import dev.triptych.ml.tuning.Metric.Scores;
import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/** The distinct scores of one model in descending order, with the weight of each class. */
final class ScoreCounts implements Serializable {
  private static final long serialVersionUID = 1L;

  /** Precedes the keys of all numbers. */
  static final long NAN_KEY = key(Double.NaN);

  final int modelIndex;

  /** Ascending; a larger score has a smaller key. */
  final long[] keys;

  final double[] positives;
  final double[] negatives;

  private ScoreCounts(int modelIndex, long[] keys, double[] positives, double[] negatives) {
    this.modelIndex = modelIndex;
    this.keys = keys;
    this.positives = positives;
    this.negatives = negatives;
  }

  /** Counts labels above 0.5 as positive, as MLlib does. */
  static ScoreCounts of(Scores scores) {
    int numRows = scores.values.length;
    long[] keys = new long[numRows];
    double[] positives = new double[numRows];
    double[] negatives = new double[numRows];
    for (int k = 0; k < numRows; k++) {
      keys[k] = key(scores.values[k]);
      (scores.labels[k] > 0.5 ? positives : negatives)[k] = scores.weights[k];
    }
    return summed(scores.modelIndex, keys, positives, negatives);
  }

  private static long key(double score) {
    long bits = Double.doubleToLongBits(score + 0.0); // −0.0 + 0.0 is 0.0.
    return ~(bits ^ ((bits >> 63) & Long.MAX_VALUE));
  }

  /** Merges at least one part of the same model. */
  static ScoreCounts merge(List<ScoreCounts> parts) {
    if (parts.size() == 1) {
      return parts.get(0);
    }
    return summed(
        parts.get(0).modelIndex,
        parts.stream().flatMapToLong(part -> Arrays.stream(part.keys)).toArray(),
        concatenated(parts, part -> part.positives),
        concatenated(parts, part -> part.negatives));
  }

  private static double[] concatenated(
      List<ScoreCounts> parts, Function<ScoreCounts, double[]> array) {
    return parts.stream().map(array).flatMapToDouble(Arrays::stream).toArray();
  }

  private static ScoreCounts summed(
      int modelIndex, long[] keys, double[] positives, double[] negatives) {
    long[] sorted = keys.clone();
    Arrays.sort(sorted);
    int size = 0;
    for (long key : sorted) {
      if (size == 0 || sorted[size - 1] != key) {
        sorted[size++] = key;
      }
    }
    ScoreCounts sums =
        new ScoreCounts(
            modelIndex, Arrays.copyOf(sorted, size), new double[size], new double[size]);
    for (int k = 0; k < keys.length; k++) {
      int position = sums.countBelow(keys[k]);
      sums.positives[position] += positives[k];
      sums.negatives[position] += negatives[k];
    }
    return sums;
  }

  /** Returns the number of smaller keys. */
  int countBelow(long key) {
    int position = Arrays.binarySearch(keys, key);
    return position < 0 ? -position - 1 : position;
  }

  ScoreCounts slice(int from, int to) {
    return new ScoreCounts(
        modelIndex,
        Arrays.copyOfRange(keys, from, to),
        Arrays.copyOfRange(positives, from, to),
        Arrays.copyOfRange(negatives, from, to));
  }
}
