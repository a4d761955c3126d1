package dev.triptych.ml.regression;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.linear.LeastSquaresSums;
import java.util.Arrays;
import java.util.Iterator;

/**
 * The weighted sums of a {@link RowLoss} at one point. Vectors end with the intercept's entry.
 *
 * @param scale Σ information · η², which the rounding errors are proportional to
 * @param informationGradient zeros unless requested
 * @param matrix the upper triangle, column by column
 */
@SuppressWarnings("ArrayRecordComponent")
record LossSums(
    double[] point,
    double loss,
    double information,
    double scale,
    double[] gradient,
    double[] informationGradient,
    Matrix kind,
    double[] matrix) {
  private static final int LOSS = 0;
  private static final int INFORMATION = 1;
  private static final int SCALE = 2;
  private static final int GRADIENT = 3;

  /** The second derivatives to sum. */
  enum Matrix {
    NONE,
    HESSIAN,
    INFORMATION
  }

  /** Makes a pass for each band of the matrix. The point and all derivatives refer to the basis. */
  static LossSums at(
      Basis basis, RowLoss loss, double[] point, Matrix kind, boolean withInformationGradient) {
    return at(basis, loss, point, kind, withInformationGradient, 1);
  }

  /** The same with a matrix that is estimated from one in {@code stride} rows. */
  static LossSums at(
      Basis basis,
      RowLoss loss,
      double[] point,
      Matrix kind,
      boolean withInformationGradient,
      int stride) {
    int size = point.length;
    int matrixAt = GRADIENT + 2 * size;
    DerivedColumns columns = basis.columns();
    int[] bands =
        kind == Matrix.NONE ? new int[2] : LeastSquaresSums.bands(size, basis.rows().numBands());
    double[] matrix = new double[LeastSquaresSums.startOf(bands[bands.length - 1])];
    double[] sums = {};
    for (int k = 1; k < bands.length; k++) {
      Pass pass =
          new Pass(
              loss,
              basis.masked(point),
              kind,
              withInformationGradient,
              stride,
              bands[k - 1],
              bands[k]);
      sums = basis.rows().summation().sum(columns, pass, pass.length());
      System.arraycopy(
          sums, matrixAt, matrix, LeastSquaresSums.startOf(pass.from), sums.length - matrixAt);
    }
    basis.maskMatrix(matrix);
    return new LossSums(
        point,
        sums[LOSS],
        sums[INFORMATION],
        sums[SCALE],
        basis.masked(Arrays.copyOfRange(sums, GRADIENT, GRADIENT + size)),
        basis.masked(Arrays.copyOfRange(sums, GRADIENT + size, matrixAt)),
        kind,
        matrix);
  }

  boolean isFinite() {
    return Double.isFinite(loss + information + scale + Arrays.stream(gradient).sum());
  }

  /** Sums the matrix's columns in [from, to), and everything else. */
  private record Pass(
      RowLoss loss,
      double[] point,
      Matrix kind,
      boolean withInformationGradient,
      int stride,
      int from,
      int to)
      implements RegressionRows.Pass {

    int length() {
      return GRADIENT
          + 2 * point.length
          + LeastSquaresSums.startOf(to)
          - LeastSquaresSums.startOf(from);
    }

    @Override
    public double[] over(DerivedColumns columns, Iterator<ExampleBlock> blocks) {
      Accumulator sums = new Accumulator(this);
      blocks.forEachRemaining(block -> sums.add(columns.apply(block)));
      return sums.finish();
    }
  }

  private static final class Accumulator {
    private final Pass pass;
    private final int numFeatures;
    private final double[] coefficients;
    private final double[] totals = new double[GRADIENT];
    private final double[] gradient;
    private final double[] informationGradient;
    private final LeastSquaresSums products;
    private final RowLoss.Terms terms = new RowLoss.Terms();
    private double slopeSum;
    private double informationSlopeSum;

    Accumulator(Pass pass) {
      this.pass = pass;
      numFeatures = pass.point.length - 1;
      coefficients = pass.point.clone();
      coefficients[numFeatures] = 1; // A block has its offsets in this column.
      gradient = new double[numFeatures + 1];
      informationGradient = new double[numFeatures + 1];
      products =
          new LeastSquaresSums(pass.kind == Matrix.NONE ? 0 : numFeatures, pass.from, pass.to);
    }

    void add(ExampleBlock block) {
      double[] slopes = new double[block.rowsAtOnce()];
      double[] informationSlopes = new double[slopes.length];
      for (int from = 0; from < block.numRows(); from += slopes.length) {
        int to = Math.min(block.numRows(), from + slopes.length);
        block.scores(from, to, coefficients, slopes);
        addTerms(block, from, to, slopes, informationSlopes);
        block.addRows(from, to, slopes, gradient);
        if (pass.withInformationGradient) {
          block.addRows(from, to, informationSlopes, informationGradient);
        }
      }
    }

    /** Replaces the scores of some rows by their slopes. */
    private void addTerms(
        ExampleBlock block, int from, int to, double[] scores, double[] informationSlopes) {
      double loss = 0; // A partial sum rounds less.
      for (int row = from, k = 0; row < to; row++, k++) {
        pass.loss.evaluate(block.label(row), scores[k] + pass.point[numFeatures], terms);
        double weight = block.weight(row);
        loss += weight * terms.loss;
        totals[INFORMATION] += weight * terms.information;
        totals[SCALE] += weight * terms.information * terms.squaredScale;
        scores[k] = weight * terms.slope;
        slopeSum += scores[k];
        informationSlopes[k] = pass.withInformationGradient ? weight * terms.informationSlope : 0;
        informationSlopeSum += informationSlopes[k];
        if (pass.kind != Matrix.NONE && row % pass.stride == 0) {
          products.add(
              block,
              row,
              pass.stride
                  * weight
                  * (pass.kind == Matrix.HESSIAN ? terms.curvature : terms.information));
        }
      }
      totals[LOSS] += loss;
    }

    double[] finish() {
      int size = numFeatures + 1;
      int matrixAt = GRADIENT + 2 * size;
      gradient[numFeatures] = slopeSum;
      informationGradient[numFeatures] = informationSlopeSum;
      double[] matrix = products.finish();
      double[] all = Arrays.copyOf(totals, pass.length());
      System.arraycopy(gradient, 0, all, GRADIENT, size);
      System.arraycopy(informationGradient, 0, all, GRADIENT + size, size);
      System.arraycopy(matrix, 0, all, matrixAt, all.length - matrixAt);
      return all;
    }
  }
}
