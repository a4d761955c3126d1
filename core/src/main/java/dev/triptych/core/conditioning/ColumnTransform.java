package dev.triptych.core.conditioning;

import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.model.Objective;
import java.io.Serializable;
import java.util.Locale;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The scaling (x_j − μ_j) s_j that conditions a problem, and why it is needed. Only numeric columns
 * that are non-zero in more than half of the rows are centered, so sparse data stays sparse; in the
 * others the mean is at most the standard deviation anyway. The factor is s_j = 1/√(m_j + 4λ),
 * where m_j is the variance of a centered column and the mean square of the non-zero values of any
 * other. Immutable.
 */
record ColumnTransform(FeatureScaling scaling, String reason) implements Serializable {
  /** Sizes that differ by more than this ratio need different step sizes. */
  static final double MAX_RATIO = 10;

  /** A mean of more standard deviations makes a column nearly collinear with the intercept. */
  static final double MAX_OFFSET = 3;

  /** Smaller than a pixel or the weight of a word. */
  static final double TINY = 1e-3;

  /**
   * Returns the transform, or null if the features are well scaled as they are.
   *
   * @param mayCenter whether the model can absorb the means
   * @param rareLimit a mostly zero column is a reason to scale only if its values are smaller
   */
  static @Nullable ColumnTransform of(
      DataProfile profile, Objective objective, boolean mayCenter, double rareLimit) {
    FeatureStatistics columns = profile.features();
    if (columns == null) {
      return null;
    }
    double[] factors = new double[objective.model().numFeatures()];
    IntStream.Builder centered = IntStream.builder();
    DoubleStream.Builder means = DoubleStream.builder();
    double smallest = 1;
    double largest = 0;
    boolean hasOffset = false;
    for (int j = 0; j < factors.length; j++) {
      double square = columns.meanSquareOfNonZeros(j);
      if (!(square > 0 && Double.isFinite(square))) {
        factors[j] = 1;
        continue;
      }
      boolean isCommon = 2 * columns.numNonZeros(j) > columns.numRows();
      double mean = columns.mean(j);
      if (mayCenter && isCommon && !columns.isIndicator(j)) {
        square = columns.variance(j);
        hasOffset |= Math.abs(mean) > MAX_OFFSET * Math.sqrt(square);
        centered.add(j);
        means.add(FeatureStatistics.rounded(Math.sqrt(square), mean));
      }
      double size = Math.sqrt(square + 4 * objective.penaltyCurvature(j));
      factors[j] = FeatureStatistics.rounded(1 / size, 1 / size);
      largest = Math.max(largest, size);
      if (isCommon || size < rareLimit) {
        smallest = Math.min(smallest, size);
      }
    }
    // The intercept counts as a column of size 1.
    double ratio = Math.max(1, largest) / smallest;
    if (!hasOffset && ratio <= MAX_RATIO && largest >= TINY) {
      return null;
    }
    String reason =
        hasOffset
            ? "a column has a large offset"
            : ratio > MAX_RATIO
                ? String.format(Locale.ROOT, "scales differ by a factor of %,.0f", ratio)
                : "all values are tiny";
    return new ColumnTransform(
        new FeatureScaling(factors, centered.build().toArray(), means.build().toArray()), reason);
  }
}
