package dev.triptych.core.training;

import dev.triptych.core.data.Prefetch;
import dev.triptych.core.kernel.FactorTable;
import java.util.stream.IntStream;

/**
 * One core's copy of those features of a {@link WeightTable} that its rows have used since the last
 * merge. Not thread-safe.
 */
public final class FactorCopy {
  /** A copy is merged once it has this many floats, so that it stays small beside a wide model. */
  private static final int FULL_FLOATS = 1 << 23;

  private final FactorTable values;
  private final int width;
  private final int limit;
  private final double scale;

  // By feature, its position in the copy plus 1, or 0.
  private final int[] positions;
  private int size;
  private int[] added = {};

  /** Creates an empty copy, whose sums count squares of this unit. */
  public FactorCopy(int numFeatures, int numFactors, boolean hasLinear, double unit) {
    values = new FactorTable(numFactors, hasLinear);
    width = numFactors + (hasLinear ? 1 : 0);
    limit = limit(numFactors);
    scale = 1 / unit;
    positions = new int[numFeatures];
  }

  private static int limit(int numFactors) {
    return Math.max(1, FULL_FLOATS / FactorTable.stride(numFactors));
  }

  /** Returns the most that a copy takes, besides the features of one mini-batch. */
  public static double bytes(int numFeatures, int numFactors) {
    return (double) Integer.BYTES * numFeatures
        + (double) Float.BYTES
            * FactorTable.stride(numFactors)
            * Math.min(numFeatures, limit(numFactors));
  }

  public FactorTable values() {
    return values;
  }

  public boolean isFull() {
    return size >= limit;
  }

  /** Replaces the first features of an array by their positions, and copies those that are new. */
  public void locate(int[] features, int count, WeightTable source) {
    if (added.length < count) {
      added = new int[features.length];
    }
    int first = size;
    for (int k = 0; k < count; k++) {
      int feature = features[k];
      if (positions[feature] == 0) {
        added[size - first] = feature;
        positions[feature] = ++size;
      }
      features[k] = positions[feature] - 1;
    }
    if (size > values.capacity()) {
      int ample = size < limit ? Math.min(2 * size, limit) : size + size / 8;
      values.grow(Math.min(positions.length, ample));
    }
    source.prefetch(added, 0, size - first);
    for (int k = first; k < size; k++) {
      int feature = added[k - first];
      values.set(k, source.pageOf(feature), source.offsetOf(feature), scale);
    }
    Prefetch.consume(values.touch(features, count));
  }

  /**
   * Adds the mean change of some copies to their source, and empties them.
   *
   * @return false if a weight is no longer finite
   */
  public static boolean merge(FactorCopy[] copies, WeightTable source, Cores cores) {
    long numFeatures = copies[0].positions.length;
    int numParts = copies.length;
    boolean[] areFinite = new boolean[numParts];
    cores.run(
        numParts,
        part ->
            areFinite[part] =
                merge(
                    copies,
                    (int) (numFeatures * part / numParts),
                    (int) (numFeatures * (part + 1) / numParts),
                    source));
    for (FactorCopy copy : copies) {
      copy.size = 0;
    }
    return IntStream.range(0, numParts).allMatch(part -> areFinite[part]);
  }

  private static boolean merge(FactorCopy[] copies, int first, int end, WeightTable source) {
    int width = copies[0].width;
    int[] features = new int[Prefetch.TILE_ROWS];
    int[] found = new int[features.length];
    float[] change = new float[2 * width];
    boolean isFinite = true;
    for (int next = first; next < end; ) {
      int count = 0;
      for (; next < end && count < features.length; next++) {
        features[count] = next;
        count += isIn(copies, next) ? 1 : 0;
      }
      source.prefetch(features, 0, count);
      for (FactorCopy copy : copies) {
        copy.prefetch(features, count, found);
      }
      for (int k = 0; k < count; k++) {
        isFinite &= merge(copies, features[k], source, change);
      }
    }
    return isFinite;
  }

  private static boolean isIn(FactorCopy[] copies, int feature) {
    int any = 0;
    for (FactorCopy copy : copies) {
      any |= copy.positions[feature];
    }
    return any != 0;
  }

  private void prefetch(int[] features, int count, int[] scratch) {
    for (int k = 0; k < count; k++) {
      scratch[k] = Math.max(0, positions[features[k]] - 1);
    }
    Prefetch.consume(values.touch(scratch, size == 0 ? 0 : count));
  }

  private static boolean merge(
      FactorCopy[] copies, int feature, WeightTable source, float[] change) {
    float[] page = source.pageOf(feature);
    int at = source.offsetOf(feature);
    double scale = copies[0].scale;
    for (FactorCopy copy : copies) {
      if (copy.positions[feature] != 0) {
        copy.values.addChange(copy.positions[feature] - 1, page, at, scale, change);
        copy.positions[feature] = 0;
      }
    }
    int width = copies[0].width;
    float share = 1f / copies.length;
    double shareOfSums = share / (scale * scale);
    boolean isFinite = true;
    for (int p = 0; p < width; p++) {
      double root = page[at + width + p];
      page[at + p] += share * change[p];
      page[at + width + p] = (float) Math.sqrt(root * root + shareOfSums * change[width + p]);
      isFinite &= Float.isFinite(page[at + p]);
      change[p] = 0;
      change[width + p] = 0;
    }
    return isFinite;
  }
}
