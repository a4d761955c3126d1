package dev.triptych.core.metrics;

import java.io.Serializable;
import java.util.Arrays;
import java.util.function.Consumer;

/**
 * The weights of both classes by score, which give the AUC without sorting. Bins are the leading
 * bits of the score, so each spans under 1% of its magnitude.
 */
final class ScoreHistogram implements Serializable {
  private static final long serialVersionUID = 1L;

  private static final int DROPPED_BITS = 16;
  private static final float SMALLEST = 0x1p-16f;
  private static final float LARGEST = 0x1p12f;
  private static final int BINS_PER_SIGN = level(LARGEST) - level(SMALLEST) + 1;

  private final double[] negatives = new double[2 * BINS_PER_SIGN];
  private final double[] positives = new double[2 * BINS_PER_SIGN];

  private static int level(float magnitude) {
    return Float.floatToIntBits(magnitude) >> DROPPED_BITS;
  }

  void add(double score, boolean isPositive, double weight) {
    float magnitude = Math.abs(score) > SMALLEST ? (float) Math.abs(score) : SMALLEST;
    int level = level(Math.min(LARGEST, magnitude)) - level(SMALLEST);
    (isPositive ? positives : negatives)[BINS_PER_SIGN + (score < 0 ? -1 - level : level)] +=
        weight;
  }

  void merge(ScoreHistogram other) {
    Arrays.setAll(negatives, bin -> negatives[bin] + other.negatives[bin]);
    Arrays.setAll(positives, bin -> positives[bin] + other.positives[bin]);
  }

  /** Counts pairs within a bin as ties; NaN unless both classes occur. */
  double areaUnderRoc() {
    double lower = 0;
    double area = 0;
    for (int bin = 0; bin < negatives.length; bin++) {
      area += positives[bin] * (lower + negatives[bin] / 2);
      lower += negatives[bin];
    }
    return area / (lower * Arrays.stream(positives).sum());
  }

  void allReduce(Consumer<double[]> sumInPlace) {
    sumInPlace.accept(negatives);
    sumInPlace.accept(positives);
  }
}
