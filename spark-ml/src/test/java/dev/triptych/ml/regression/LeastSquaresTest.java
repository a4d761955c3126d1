package dev.triptych.ml.regression;

import static dev.triptych.ml.regression.ReweightedLeastSquaresTest.table;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.minimizer.StopRule;
import java.util.Arrays;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.commons.lang3.ArrayUtils;
import org.apache.commons.math3.fraction.BigFraction;
import org.apache.commons.math3.linear.FieldLUDecomposition;
import org.apache.commons.math3.linear.FieldMatrix;
import org.apache.commons.math3.linear.MatrixUtils;
import org.apache.commons.math3.linear.RealMatrix;
import org.apache.commons.math3.linear.SingularValueDecomposition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class LeastSquaresTest {
  private final Random random = new Random(2);

  private static BigFraction[] exact(double[] values) {
    return Arrays.stream(values).mapToObj(BigFraction::new).toArray(BigFraction[]::new);
  }

  @ParameterizedTest
  @ValueSource(doubles = {0, 1e-9})
  void bandsOfTheMatrixDoNotChangeAFitOfFewRows(double ridge) {
    double[][] features = new double[12][];
    Arrays.setAll(features, row -> random.doubles(40).toArray());
    LocalTable table = new LocalTable(features, random.doubles(12).toArray());
    Estimate whole = table.leastSquares(true, ridge);
    table.numBands = 3;

    Estimate inBands = table.leastSquares(true, ridge);

    assertThat(table.predictors(inBands)).containsExactly(table.labels, within(1e-7));
    assertThat(inBands.weights()).containsExactly(whole.weights());
    assertThat(inBands.variances()).containsExactly(whole.variances());
  }

  /** Solves the normal equations in rational arithmetic. */
  private static void assertExact(
      LocalTable table, boolean hasIntercept, double ridge, double tolerance) {
    FieldMatrix<BigFraction> x =
        MatrixUtils.createFieldMatrix(
            Arrays.stream(table.features)
                .map(row -> exact(hasIntercept ? ArrayUtils.add(row, 1) : row))
                .toArray(BigFraction[][]::new));
    FieldMatrix<BigFraction> gram = x.transpose().multiply(x);
    RegressionRows rows = table.rows();
    double strength = ridge * table.labels.length / Math.sqrt(rows.labels().variance(0));
    for (int j = 0; j < rows.numFeatures(); j++) {
      gram.addToEntry(j, j, new BigFraction(strength * rows.columns().variance(j)));
    }
    FieldMatrix<BigFraction> inverse = new FieldLUDecomposition<>(gram).getSolver().getInverse();
    BigFraction[] solution = inverse.operate(x.preMultiply(exact(table.labels)));

    Estimate estimate = table.leastSquares(hasIntercept, ridge);

    assertThat(estimate.variances()).hasSameSizeAs(solution);
    for (int j = 0; j < solution.length; j++) {
      assertThat(estimate.weights()[j])
          .isCloseTo(solution[j].doubleValue(), withinPercentage(100 * tolerance));
      assertThat(estimate.variances()[j])
          .isCloseTo(inverse.getEntry(j, j).doubleValue(), withinPercentage(100 * tolerance));
    }
  }

  @Test
  void unixTimesAsFeatureAndLabelTakeOnePass() {
    LocalTable table =
        table(
            60,
            row -> new double[] {1.7e9 + 5 * row, random.nextInt(3)},
            x -> 2 * x[0] + x[1] + random.nextInt(3));
    assertExact(table, true, 0, 1e-10);
    assertThat(table.numPasses).isOne();
  }

  @ParameterizedTest
  @CsvSource({
    "2, true, 0, 1e-9",
    "3, true, 0, 1e-7",
    "4, true, 0, 1e-4",
    "3, false, 0, 1e-8",
    "3, true, 1e-11, 1e-7"
  })
  void aPolynomialInTheYearIsSolved(
      int degree, boolean hasIntercept, double ridge, double tolerance) {
    LocalTable table =
        table(
            50,
            row ->
                IntStream.rangeClosed(1, degree)
                    .mapToDouble(k -> Math.pow(2000 + row % 25, k))
                    .toArray(),
            x -> Math.pow((x[0] - 2010) / 8, degree) + random.nextInt(4) / 4.0);
    assertExact(table, hasIntercept, ridge, tolerance);
  }

  @Test
  void aColumnOfOnesServesAsTheIntercept() {
    assertExact(table(30, row -> new double[] {1, 1.7e9 + row}, x -> x[1] % 7), false, 0, 1e-6);
  }

  @Test
  void aTinyRidgeDeterminesCollinearFeatures() {
    assertExact(
        table(
            30,
            row -> new double[] {row, row % 4, row + 3 * (row % 4)},
            x -> x[2] + random.nextInt(3)),
        true,
        1e-12,
        1e-8);
  }

  @Test
  void aDurationBesideItsStartAndEndIsRedundant() {
    LocalTable table =
        table(
            200,
            row -> {
              double start = 1.7e9 + random.nextInt(30_000_000);
              double duration = random.nextInt(60);
              return new double[] {start, start + duration, duration, 5};
            },
            x -> 3 + x[2]);
    Estimate estimate = table.leastSquares(true, 0);
    assertThat(estimate.variances()).isEmpty();
    assertThat(estimate.weights()).containsExactly(new double[] {0, 0, 1, 0, 3}, within(1e-6));
  }

  @Test
  void moreFeaturesThanRowsGetTheSmallestStandardizedNorm() {
    LocalTable table =
        table(20, row -> random.doubles(300).map(u -> u < 0.5 ? 0 : u).toArray(), x -> x[0]);
    RegressionRows rows = table.rows();
    RealMatrix standardized = MatrixUtils.createRealMatrix(20, 300);
    for (int row = 0; row < 20; row++) {
      for (int j = 0; j < 300; j++) {
        standardized.setEntry(
            row, j, (table.features[row][j] - rows.columns().mean(j)) / rows.deviation(j));
      }
    }
    double[] expected =
        new SingularValueDecomposition(standardized).getSolver().getInverse().operate(table.labels);
    Arrays.setAll(expected, j -> expected[j] / rows.deviation(j));

    assertThat(table.leastSquares(true, 0).coefficients()).containsExactly(expected, within(1e-10));
    assertThat(table.numMatrixPasses).isOne();
  }

  /** For uncorrelated features, the lasso shrinks each standardized slope by the penalty. */
  @Test
  void theLassoOnUnixTimesIsTheSoftThreshold() {
    LocalTable table =
        table(
            40,
            row -> new double[] {1.7e9 + 4 * (row % 2), row < 20 ? 0 : 2},
            x -> 3 * (x[0] - 1.7e9) + x[1] / 2);
    Estimate estimate =
        new LeastSquares(true, 1, 0, true, new StopRule(100, 1e-6)).fit(table.rows());
    assertThat(estimate.warning()).isNull();
    assertThat(estimate.coefficients()).containsExactly(new double[] {2.5, 0}, within(1e-7));
    assertThat(table.predictors(estimate)[0]).isCloseTo(1.5, within(1e-5));
    assertThat(
            new LeastSquares(true, 1, 0, true, new StopRule(1, 1e-6)).fit(table.rows()).warning())
        .contains("maxIter = 1");
  }

  @Test
  void valuesWhoseSquaresOverflowAreRefused() {
    assertThatThrownBy(
            () ->
                table(5, row -> new double[] {1e200 * row}, x -> x[0] / 1e200)
                    .leastSquares(true, 0))
        .hasMessageContaining("rescale the largest columns");
  }
}
