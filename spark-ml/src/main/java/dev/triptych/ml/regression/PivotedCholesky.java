package dev.triptych.ml.regression;

import static dev.triptych.core.family.linear.LeastSquaresSums.startOf;

import dev.triptych.core.kernel.Kernels;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.apache.commons.lang3.ArrayUtils;

/**
 * The rank-revealing Cholesky factorization of a symmetric matrix scaled to a unit diagonal, like
 * LAPACK's {@code dpstrf}, which netlib lacks. It starts with the last column, the intercept, and
 * ignores columns whose diagonal entry is 0.
 *
 * <p>Columns whose pivot falls below a minimum are <em>dependent</em>. Solutions treat their pivots
 * as that minimum, which damps the directions that the matrix does not determine.
 */
final class PivotedCholesky {
  /** Smaller pivots are mostly rounding error. */
  private static final double MIN_PIVOT = 1e-13;

  /** Rows grow in steps, so that the factor takes half the memory of a square. */
  private static final int GROWTH = 128;

  private final double[] scales;
  private final int[] order;
  // By position in the order: the entries left of the diagonal, and the diagonal.
  private final double[][] lower;
  private final double[] diagonal;
  private int rank;

  /** Takes the upper triangle, column by column, and leaves it unchanged. */
  PivotedCholesky(int size, double[] matrix) {
    this(size, matrix, MIN_PIVOT);
  }

  PivotedCholesky(int size, double[] matrix, double minPivot) {
    scales = new double[size];
    Arrays.setAll(scales, j -> Math.sqrt(Math.abs(entry(matrix, j, j))));
    order = IntStream.range(0, size).map(j -> size - 1 - j).filter(j -> scales[j] != 0).toArray();
    lower = new double[order.length][0];
    diagonal = new double[order.length];
    Arrays.setAll(diagonal, i -> Math.signum(entry(matrix, order[i], order[i])));
    for (; rank < order.length && choosePivot() > minPivot; rank++) {
      eliminate(matrix);
    }
    Arrays.fill(diagonal, rank, order.length, Math.sqrt(minPivot));
  }

  static int indexOf(int i, int j) {
    return startOf(Math.max(i, j)) + Math.min(i, j);
  }

  static double entry(double[] matrix, int i, int j) {
    return matrix[indexOf(i, j)];
  }

  private double choosePivot() {
    int best = rank;
    for (int i = rank + 1; i < order.length; i++) {
      best = diagonal[i] > diagonal[best] ? i : best;
    }
    ArrayUtils.swap(order, rank, best);
    ArrayUtils.swap(lower, rank, best);
    ArrayUtils.swap(diagonal, rank, best);
    return diagonal[rank];
  }

  private void eliminate(double[] matrix) {
    int pivot = order[rank];
    diagonal[rank] = Math.sqrt(diagonal[rank]);
    for (int i = rank + 1; i < order.length; i++) {
      if (lower[i].length == rank) {
        lower[i] = Arrays.copyOf(lower[i], Math.min(order.length, rank + GROWTH));
      }
      double scaled = entry(matrix, order[i], pivot) / scales[order[i]] / scales[pivot];
      double value = (scaled - Kernels.dot(lower[i], 0, lower[rank], 0, rank)) / diagonal[rank];
      lower[i][rank] = value;
      diagonal[i] -= value * value;
    }
  }

  int rank() {
    return rank;
  }

  /** Returns the dependent columns. An indefinite matrix also has some. */
  int[] dependent() {
    return Arrays.copyOfRange(order, rank, order.length);
  }

  /**
   * Returns the coefficients of a dependent column minus its projection on the independent ones.
   */
  double[] residualOf(int column) {
    int position = ArrayUtils.indexOf(order, column);
    double[] x = new double[order.length];
    x[position] = diagonal[position] * scales[column];
    return backward(x);
  }

  /** Returns the norm that a combination of the columns would have if they were orthogonal. */
  double normOfTerms(double[] coefficients) {
    return Math.sqrt(
        Arrays.stream(order).mapToDouble(j -> Math.pow(coefficients[j] * scales[j], 2)).sum());
  }

  /** Returns A⁻¹b. */
  double[] solve(double[] b) {
    return backward(forward(b));
  }

  /** Returns bᵀA⁻¹b. */
  double inverseForm(double[] b) {
    double[] x = forward(b);
    return Kernels.dot(x, 0, x, 0, x.length);
  }

  private double[] forward(double[] b) {
    double[] x = new double[order.length];
    int first = 0;
    while (first < rank && b[order[first]] == 0) {
      first++;
    }
    for (int i = first; i < x.length; i++) {
      double known = Kernels.dot(lower[i], first, x, first, Math.min(i, rank) - first);
      x[i] = (b[order[i]] / scales[order[i]] - known) / diagonal[i];
    }
    return x;
  }

  private double[] backward(double[] x) {
    double[] solution = new double[scales.length];
    for (int i = x.length - 1; i >= 0; i--) {
      if (x[i] != 0) {
        double value = x[i] / diagonal[i];
        Kernels.axpy(-value, lower[i], 0, x, 0, Math.min(i, rank));
        solution[order[i]] = value / scales[order[i]];
      }
    }
    return solution;
  }
}
