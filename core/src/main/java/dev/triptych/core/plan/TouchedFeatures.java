package dev.triptych.core.plan;

import java.util.List;

/**
 * How many distinct features occur in samples of the rows, and so in sparse messages.
 *
 * @param counts in one of 8 rows, one of 64, and so on; empty if nothing was counted
 */
public record TouchedFeatures(List<Integer> counts) {
  /** Between the sizes of successive samples. */
  public static final int RATIO = 8;

  public static final int NUM_SAMPLES = 4;

  public static final TouchedFeatures UNKNOWN = new TouchedFeatures(List.of());

  /** Returns the share of the features that occur in a share of the rows. */
  double share(double shareOfRows, long numStored, int numFeatures) {
    // Equally frequent features are the worst case.
    double most = -Math.expm1(-shareOfRows * (double) numStored / numFeatures);
    if (counts.isEmpty()) {
      return most;
    }
    // Between two samples, the count grows as a power of the rows (Heaps' law).
    double position = -Math.log(shareOfRows) / Math.log(RATIO) - 1;
    int sample = (int) Math.max(0, Math.min(counts.size() - 2, position));
    double larger = Math.max(1, counts.get(sample));
    double smaller = Math.max(1, counts.get(sample + 1));
    return Math.min(most, larger * Math.pow(smaller / larger, position - sample) / numFeatures);
  }
}
