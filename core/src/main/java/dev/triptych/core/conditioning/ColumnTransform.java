package dev.triptych.core.conditioning;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.model.Objective;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Locale;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Maps feature j to (x_j − μ_j) s_j. Only numeric columns that are non-zero in more than half of
 * the rows are centered, so sparse data stays sparse; in the others the mean is at most the
 * standard deviation anyway. The factor is s_j = 1/√(m_j + 4λ), where m_j is the variance of a
 * centered column and the mean square of the non-zero values of any other. Immutable.
 */
final class ColumnTransform implements Serializable {
  /** Sizes that differ by more than this ratio need different step sizes. */
  static final double MAX_RATIO = 10;

  /** A mean of more standard deviations makes a column nearly collinear with the intercept. */
  static final double MAX_OFFSET = 3;

  private static final double TINY = 1e-3;

  final double[] factors;
  final int[] centered;
  final double[] means;

  final String reason;

  ColumnTransform(double[] factors, int[] centered, double[] means, String reason) {
    this.reason = reason;
    this.factors = factors;
    this.centered = centered;
    this.means = means;
  }

  /**
   * Returns the transform, or null if the features are well scaled as they are.
   *
   * @param mayCenter whether the model can absorb the means
   * @param rareColumnsCount whether small values in a mostly zero column are a reason to scale. In
   *     images and text they are normal.
   */
  static @Nullable ColumnTransform of(
      DataProfile profile, Objective objective, boolean mayCenter, boolean rareColumnsCount) {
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
        means.add(Rounding.relativeTo(Math.sqrt(square), mean));
      }
      double size = Math.sqrt(square + 4 * objective.penaltyCurvature(j));
      factors[j] = Rounding.relativeTo(1 / size, 1 / size);
      largest = Math.max(largest, size);
      if (isCommon || rareColumnsCount) {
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
        factors, centered.build().toArray(), means.build().toArray(), reason);
  }

  ExampleBlock apply(ExampleBlock block) {
    if (centered.length == 0 || block.numRows() == 0) {
      return block.scaleColumns(factors);
    }
    int numRows = block.numRows();
    double[] labels = new double[numRows];
    double[] weights = new double[numRows];
    Arrays.setAll(labels, block::label);
    Arrays.setAll(weights, block::weight);
    return (block.isDense() ? applyDense(block, labels) : applySparse(block, labels))
        .withWeights(weights);
  }

  private ExampleBlock applyDense(ExampleBlock block, double[] labels) {
    int width = factors.length;
    double[] shifts = new double[width];
    for (int c = 0; c < centered.length; c++) {
      shifts[centered[c]] = means[c];
    }
    double[] values = new double[labels.length * width];
    for (int r = 0; r < labels.length; r++) {
      for (int j = 0; j < width; j++) {
        values[r * width + j] = (block.valueAt(r, j) - shifts[j]) * factors[j];
      }
    }
    return ExampleBlock.dense(width, labels, values);
  }

  /** Merges the stored columns of each row with the centered ones. */
  private ExampleBlock applySparse(ExampleBlock block, double[] labels) {
    int[] offsets = new int[labels.length + 1];
    int[] columns =
        new int[Math.toIntExact(block.numStored() + (long) labels.length * centered.length)];
    double[] values = new double[columns.length];
    for (int r = 0; r < labels.length; r++) {
      // The row is copied behind room for the centered columns, and merged forward in place.
      int next = offsets[r];
      int k = next + centered.length;
      int end = k + block.rowLength(r);
      block.copyRow(r, columns, values, k);
      for (int c = 0; k < end || c < centered.length; next++) {
        int stored = k < end ? columns[k] : Integer.MAX_VALUE;
        int shifted = c < centered.length ? centered[c] : Integer.MAX_VALUE;
        int j = Math.min(stored, shifted);
        double value = j == stored ? values[k++] : 0;
        double mean = j == shifted ? means[c++] : 0;
        columns[next] = j;
        values[next] = (value - mean) * factors[j];
      }
      offsets[r + 1] = next;
    }
    int size = offsets[labels.length];
    return ExampleBlock.sparse(
        factors.length, labels, offsets, Arrays.copyOf(columns, size), Arrays.copyOf(values, size));
  }
}
