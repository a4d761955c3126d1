package dev.triptych.ml.regression;

import static dev.triptych.ml.regression.PivotedCholesky.indexOf;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.linear.LeastSquaresSums;
import dev.triptych.core.kernel.Kernels;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * The columns in which a regression is solved. Each is a feature, a centered feature, or a
 * combination of features that {@link Orthogonalization} has put in its place. The last is the
 * intercept. A <em>point</em> has a value for each column, and <em>coefficients</em> have one for
 * each feature and the intercept.
 */
final class Basis {
  /** A sum this small relative to its terms is rounding error. */
  static final double ROUNDING = 1e-14;

  /**
   * A mean of fewer standard deviations costs at most two digits. A feature with a larger one has
   * hardly any zeros, so centering it keeps sparse rows sparse.
   */
  private static final double MAX_MEAN = 10;

  private final RegressionRows rows;
  private final int intercept;
  private final double[] ridge;
  // The constant term of each column.
  private final double[] shifts;
  // The other coefficients of each replaced column; empty for the others.
  private final double[][] combinations;
  // Whether a column counts as 0 in every row.
  private final boolean[] vanishes;

  /**
   * Leaves out constant features as MLlib does, unless they can act as an unpenalized intercept.
   *
   * @param ridge the factor of each feature's squared coefficient in the penalty
   */
  Basis(RegressionRows rows, boolean hasIntercept, boolean isPenalized, double[] ridge) {
    this.rows = rows;
    intercept = rows.numFeatures();
    this.ridge = Arrays.copyOf(ridge, size());
    shifts = new double[size()];
    combinations = new double[size()][0];
    vanishes = new boolean[size()];
    vanishes[intercept] = !hasIntercept;
    for (int j = 0; j < intercept; j++) {
      double mean = rows.columns().mean(j);
      if (rows.deviation(j) <= ROUNDING * Math.abs(mean)) {
        vanishes[j] = hasIntercept || isPenalized || mean == 0;
        this.ridge[j] = 0;
      } else if (hasIntercept && Math.abs(mean) > MAX_MEAN * rows.deviation(j)) {
        shifts[j] = -mean;
      }
    }
  }

  RegressionRows rows() {
    return rows;
  }

  int size() {
    return intercept + 1;
  }

  boolean hasIntercept() {
    return !vanishes[intercept];
  }

  boolean hasRidge() {
    return Arrays.stream(ridge).anyMatch(factor -> factor > 0);
  }

  boolean vanishes(int column) {
    return vanishes[column];
  }

  private boolean isReplaced(int column) {
    return combinations[column].length > 0;
  }

  /** Returns the number of directions that the rows and the penalty determine. */
  int rank() {
    boolean hasRidge = hasRidge();
    return (int)
        IntStream.range(0, size()).filter(j -> !vanishes[j] || (hasRidge && isReplaced(j))).count();
  }

  /** Takes ownership of the coefficients. */
  void replace(int column, double[] coefficients) {
    shifts[column] = coefficients[intercept];
    coefficients[intercept] = 0;
    combinations[column] = coefficients;
  }

  void setVanishing(int column, boolean isZero) {
    vanishes[column] = isZero;
  }

  /** Returns the columns that a pass must compute. */
  DerivedColumns columns() {
    return columns(
        IntStream.range(0, intercept)
            .filter(j -> !vanishes[j] && (isReplaced(j) || shifts[j] != 0))
            .toArray());
  }

  /** Returns a view of some columns, whose coefficients can be as large as two matrices. */
  DerivedColumns columns(int[] positions) {
    return new DerivedColumns(
        positions,
        Arrays.stream(positions).mapToObj(j -> combinations[j]).toArray(double[][]::new),
        Arrays.stream(positions).mapToDouble(j -> shifts[j]).toArray());
  }

  /** Returns a copy with zeros for the vanishing columns. */
  double[] masked(double[] vector) {
    return IntStream.range(0, size()).mapToDouble(j -> vanishes[j] ? 0 : vector[j]).toArray();
  }

  /** Sets the entries of the vanishing columns to 0. */
  void maskMatrix(double[] matrix) {
    for (int j = 0, at = 0; at < matrix.length; j++) {
      for (int i = 0; i <= j; i++, at++) {
        matrix[at] = vanishes[i] || vanishes[j] ? 0 : matrix[at];
      }
    }
  }

  /** Returns the point with only this intercept, or the origin in a model without one. */
  double[] constant(double value) {
    double[] point = new double[size()];
    point[intercept] = hasIntercept() ? value : 0;
    return point;
  }

  double[] coefficients(double[] point) {
    double[] coefficients = new double[size()];
    for (int j = 0; j < size(); j++) {
      coefficients[intercept] += point[j] * shifts[j];
      if (!isReplaced(j)) {
        coefficients[j] += point[j];
      } else if (point[j] != 0) {
        Kernels.axpy(point[j], combinations[j], 0, coefficients, 0, size());
      }
    }
    return coefficients;
  }

  /** Returns the gradient of ½ Σ ridge · coefficient² at a point. */
  double[] ridgeGradient(double[] point) {
    double[] slopes = times(ridge, coefficients(point));
    double[] gradient = new double[size()];
    Arrays.setAll(
        gradient,
        j -> isReplaced(j) ? Kernels.dot(combinations[j], 0, slopes, 0, size()) : slopes[j]);
    return gradient;
  }

  /** Returns a matrix plus a multiple of the ridge penalty's Hessian. */
  double[] plusRidge(double[] matrix, double strength) {
    if (!hasRidge()) {
      return matrix;
    }
    double[] sum = matrix.clone();
    for (int j = 0; j < intercept; j++) {
      if (!isReplaced(j)) {
        sum[indexOf(j, j)] += strength * ridge[j];
        continue;
      }
      for (int i = 0; i < intercept; i++) {
        if (!isReplaced(i)) {
          sum[indexOf(i, j)] += strength * (ridge[i] * combinations[j][i]);
        }
      }
    }
    int[] replaced = IntStream.range(0, intercept).filter(this::isReplaced).toArray();
    CoefficientProducts.add(columns(replaced).coefficients(), ridge, strength, replaced, sum);
    return sum;
  }

  /**
   * Returns the coefficients of a point. Where collinear features leave a choice, they have the
   * smallest norm after standardization, which MLlib's fallback to L-BFGS also approaches.
   */
  double[] shortestCoefficients(double[] point) {
    double[] coefficients = coefficients(point);
    if (hasRidge()) {
      return coefficients;
    }
    DerivedColumns free =
        columns(IntStream.range(0, intercept).filter(j -> vanishes[j] && isReplaced(j)).toArray());
    double[] variances = new double[size()];
    for (int j = 0; j < intercept; j++) {
      // The floor keeps the problem definite if constant features act as the intercept.
      variances[j] =
          rows.columns().variance(j)
              + (hasIntercept() ? 0 : 1e-12 * Math.pow(rows.magnitude(j), 2));
    }
    return NullSpace.shortest(coefficients, free, variances);
  }

  /**
   * Returns the variances of the coefficients for a dispersion of 1, or none if the coefficients
   * are not unique.
   */
  double[] variances(PivotedCholesky information) {
    int count = hasIntercept() ? size() : intercept;
    if (!hasRidge() && rank() < count) {
      return new double[0];
    }
    double[] variances = new double[count];
    double[] derivatives = new double[size()];
    for (int k = 0; k < count; k++) {
      for (int j = 0; j < size(); j++) {
        derivatives[j] =
            k == intercept && j != k
                ? shifts[j]
                : isReplaced(j) ? combinations[j][k] : j == k ? 1 : 0;
      }
      double variance = information.inverseForm(derivatives);
      variances[k] = variance > 0 ? variance : Double.POSITIVE_INFINITY;
    }
    return variances;
  }

  private static double[] times(double[] factors, double[] values) {
    double[] products = new double[values.length];
    Arrays.setAll(products, j -> factors[j] * values[j]);
    return products;
  }

  /** Chooses among coefficients that give the same predictions. */
  private static final class NullSpace {
    private NullSpace() {}

    /**
     * Moves coefficients along the free directions to where Σ weight · coefficient² is smallest.
     * That is the residual of a regression on those directions, with one row for each coefficient.
     */
    static double[] shortest(double[] coefficients, DerivedColumns free, double[] weights) {
      double[][] directions = free.coefficients();
      int count = directions.length;
      double[] products = new double[LeastSquaresSums.startOf(count)];
      CoefficientProducts.add(
          directions, weights, 1, IntStream.range(0, count).toArray(), products);
      double[] weighted = new double[coefficients.length];
      Arrays.setAll(weighted, j -> weights[j] * coefficients[j]);
      double[] overlaps =
          Arrays.stream(directions)
              .mapToDouble(each -> RidgeObjective.dot(each, weighted))
              .toArray();
      double[] excess = new PivotedCholesky(count, products).solve(overlaps);
      double[] shortest = coefficients.clone();
      for (int k = 0; k < count; k++) {
        Kernels.axpy(-excess[k], directions[k], 0, shortest, 0, shortest.length);
        shortest[shortest.length - 1] -= excess[k] * free.constants()[k];
      }
      return shortest;
    }
  }

  /** Sums the Gram matrix of coefficient vectors, each of whose coefficients acts as a row. */
  private static final class CoefficientProducts {
    /** The sums then take a small share of the matrix's memory. */
    private static final int NUM_BANDS = 8;

    private CoefficientProducts() {}

    /**
     * Adds factor · Σ weight · a · b for each pair of vectors a and b to an upper triangle.
     *
     * @param positions of the vectors in the matrix
     */
    static void add(
        double[][] vectors, double[] weights, double factor, int[] positions, double[] matrix) {
      int[] bands = LeastSquaresSums.bands(vectors.length, NUM_BANDS);
      for (int k = 1; k < bands.length; k++) {
        LeastSquaresSums sums = new LeastSquaresSums(vectors.length, bands[k - 1], bands[k]);
        for (int j = 0; j < weights.length; j++) {
          sums.add(row(vectors, j), 0, weights[j]);
        }
        double[] band = sums.finish();
        for (int b = bands[k - 1], at = 0; b < bands[k]; b++) {
          for (int a = 0; a <= b; a++) {
            matrix[indexOf(positions[a], positions[b])] += factor * band[at++];
          }
        }
      }
    }

    private static ExampleBlock row(double[][] vectors, int j) {
      int[] stored = IntStream.range(0, vectors.length).filter(k -> vectors[k][j] != 0).toArray();
      double[] values = Arrays.stream(stored).mapToDouble(k -> vectors[k][j]).toArray();
      return ExampleBlock.sparse(
          vectors.length, new double[1], new int[] {0, stored.length}, stored, values);
    }
  }
}
