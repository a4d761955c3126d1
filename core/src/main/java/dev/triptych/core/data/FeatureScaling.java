package dev.triptych.core.data;

import java.io.Serializable;
import java.util.Arrays;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * x_j ← (x_j − shift_j) · factor_j for every feature. Features with a shift of 0 keep their zeros
 * unstored; one with another shift gets an entry in every row. Immutable and thread-safe.
 */
public final class FeatureScaling implements Serializable {
  private final double[] factors;
  private final double @Nullable [] shifts;
  private final int[] shifted;

  private FeatureScaling(double[] factors, double @Nullable [] shifts) {
    this.factors = factors;
    this.shifts = shifts;
    int count = 0;
    int[] found = new int[shifts == null ? 0 : shifts.length];
    for (int j = 0; j < found.length; j++) {
      if (shifts != null && shifts[j] != 0) {
        found[count++] = j;
      }
    }
    this.shifted = Arrays.copyOf(found, count);
  }

  /** Every value times {@code factor}. */
  public static FeatureScaling factor(int numFeatures, double factor) {
    double[] factors = new double[numFeatures];
    Arrays.fill(factors, factor);
    return new FeatureScaling(factors, null);
  }

  /** Every feature to [0, 1] over all rows, unstored zeros included; a constant one becomes 0. */
  public static FeatureScaling minMax(FeatureStatistics statistics) {
    int numFeatures = statistics.numFeatures();
    double[] factors = new double[numFeatures];
    double[] shifts = new double[numFeatures];
    for (int j = 0; j < numFeatures; j++) {
      double range = statistics.max(j) - statistics.min(j);
      factors[j] = range > 0 ? 1 / range : 1;
      shifts[j] = statistics.min(j);
    }
    return new FeatureScaling(factors, shifts);
  }

  /**
   * Every feature to standard deviation 1 (divisor n − 1), not centred, so that zeros stay zeros:
   * as MLlib's StandardScaler by default. A constant feature stays as it is.
   */
  public static FeatureScaling standard(FeatureStatistics statistics) {
    double[] factors = new double[statistics.numFeatures()];
    for (int j = 0; j < factors.length; j++) {
      double deviation = statistics.standardDeviation(j);
      factors[j] = deviation > 0 ? 1 / deviation : 1;
    }
    return new FeatureScaling(factors, null);
  }

  /**
   * Removes the unit of each feature, without centering. Indicators become 0 and 1, and other
   * features get a standard deviation of 1. That of a mostly zero feature is measured as if half of
   * the rows had a value, so that rare features remain small and keep their penalty. Returns null
   * if nothing changes.
   */
  public static @Nullable FeatureScaling withoutUnits(
      FeatureStatistics statistics, IntPredicate hasUnit) {
    double[] factors = new double[statistics.numFeatures()];
    for (int j = 0; j < factors.length; j++) {
      double share =
          Math.min(1, 2.0 * (double) statistics.numNonZeros(j) / (double) statistics.numRows());
      double size =
          statistics.isIndicator(j)
              ? Math.max(statistics.max(j), -statistics.min(j))
              : Math.sqrt(statistics.variance(j) / share);
      // Rounded, because a checkpoint must find the same values on any cluster.
      factors[j] =
          hasUnit.test(j) && size > 0 && size < Double.POSITIVE_INFINITY
              ? 1 / Rounding.relativeTo(size, size)
              : 1;
    }
    return Arrays.stream(factors).allMatch(factor -> factor == 1)
        ? null
        : new FeatureScaling(factors, null);
  }

  public double factorOf(int feature) {
    return factors[feature];
  }

  public double shiftOf(int feature) {
    return shifts == null ? 0 : shifts[feature];
  }

  /** Features that get an entry in every row, ascending. */
  public int[] shiftedFeatures() {
    return shifted.clone();
  }

  /** The scaled examples; sparse ones where features are shifted. */
  public ExampleBlock apply(ExampleBlock block) {
    return shifts == null || shifted.length == 0
        ? block.scaleColumns(factors)
        : shift(block, shifts);
  }

  private ExampleBlock shift(ExampleBlock block, double[] subtrahends) {
    BlockBuilder rows = new BlockBuilder(factors.length);
    int[] indices = new int[factors.length];
    double[] values = new double[factors.length];
    for (int r = 0; r < block.numRows(); r++) {
      int length = block.rowLength(r);
      int next = 0;
      int s = 0;
      for (int k = 0; k < length; k++) {
        int column = block.columnAt(r, k);
        for (; s < shifted.length && shifted[s] < column; s++) {
          indices[next] = shifted[s];
          values[next++] = -subtrahends[shifted[s]] * factors[shifted[s]];
        }
        if (s < shifted.length && shifted[s] == column) {
          s++;
        }
        indices[next] = column;
        values[next++] = (block.valueAt(r, k) - subtrahends[column]) * factors[column];
      }
      for (; s < shifted.length; s++) {
        indices[next] = shifted[s];
        values[next++] = -subtrahends[shifted[s]] * factors[shifted[s]];
      }
      rows.addSparse(block.label(r), indices, values, next);
      rows.weigh(block.weight(r));
    }
    return rows.build();
  }
}
