package dev.triptych.core.data;

import java.io.Serializable;
import java.util.Arrays;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Maps feature j to (x_j − μ_j) s_j. A feature without a shift μ_j keeps its zeros unstored, and
 * one with a shift gets a value in every row. The arrays are not copied.
 *
 * @param factors s by feature
 * @param shifted the features that have a shift, ascending
 * @param shifts μ, one for each of those
 */
@SuppressWarnings("ArrayRecordComponent")
public record FeatureScaling(double[] factors, int[] shifted, double[] shifts)
    implements Serializable {
  private FeatureScaling(double[] factors) {
    this(factors, new int[0], new double[0]);
  }

  /** Every value times {@code factor}. */
  public static FeatureScaling factor(int numFeatures, double factor) {
    double[] factors = new double[numFeatures];
    Arrays.fill(factors, factor);
    return new FeatureScaling(factors);
  }

  /** Every feature to [0, 1] over all rows, unstored zeros included; a constant one becomes 0. */
  public static FeatureScaling minMax(FeatureStatistics statistics) {
    double[] factors = new double[statistics.numFeatures()];
    for (int j = 0; j < factors.length; j++) {
      double range = statistics.max(j) - statistics.min(j);
      factors[j] = range > 0 ? 1 / range : 1;
    }
    int[] shifted =
        IntStream.range(0, factors.length).filter(j -> statistics.min(j) != 0).toArray();
    return new FeatureScaling(
        factors, shifted, Arrays.stream(shifted).mapToDouble(statistics::min).toArray());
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
    return new FeatureScaling(factors);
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
              ? 1 / FeatureStatistics.rounded(size, size)
              : 1;
    }
    return Arrays.stream(factors).allMatch(factor -> factor == 1)
        ? null
        : new FeatureScaling(factors);
  }

  public double factorOf(int feature) {
    return factors[feature];
  }

  public double shiftOf(int feature) {
    int position = Arrays.binarySearch(shifted, feature);
    return position < 0 ? 0 : shifts[position];
  }

  /** Returns the scaled examples. A block may lack the last features. */
  public ExampleBlock apply(ExampleBlock block) {
    if (shifted.length == 0 || block.numRows() == 0) {
      return block.scaleColumns(factors);
    }
    ExampleBlock wide =
        block.numFeatures() < factors.length ? block.withLayout(factors.length, false) : block;
    return wide.withRows(CenteredRows.of(wide.rows(), shifted, shifts, factors));
  }
}
