package dev.triptych.ml.regression;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.minimizer.StopRule;
import java.util.Arrays;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReweightedLeastSquaresTest {
  private static final Deviance POISSON = new TweedieDeviance(1, 0);
  private static final Deviance GAMMA = new TweedieDeviance(2, -1);

  private final Random random = new Random(1);

  static LocalTable table(
      int numRows, IntFunction<double[]> features, ToDoubleFunction<double[]> label) {
    double[][] x = IntStream.range(0, numRows).mapToObj(features).toArray(double[][]::new);
    return new LocalTable(x, Arrays.stream(x).mapToDouble(label).toArray());
  }

  private static Estimate withoutIntercept(LocalTable table, Deviance deviance) {
    return ReweightedLeastSquares.fit(
        table.rows(), deviance, false, 0, LocalTable.DEFAULT_STOP, LocalTable.NEWTON);
  }

  @ParameterizedTest
  @CsvSource({"0, 1", "1, 15", "1.5, 20", "2, 40", "2, 0"})
  void anExactFitConverges(double variancePower, double slope) {
    LocalTable table = table(50, row -> new double[] {row / 50.0}, x -> Math.exp(3 + slope * x[0]));
    Estimate estimate = table.fit(new TweedieDeviance(variancePower, 0));
    assertThat(estimate.warning()).isNull();
    assertThat(estimate.weights()).containsExactly(new double[] {slope, 3}, within(1e-9));
  }

  /** Newton's first step overshoots for such a category, which hardly shows in the deviance. */
  @ParameterizedTest
  @EnumSource
  void aRareCategoryGetsItsOwnRate(BinomialDeviance link) {
    LocalTable table =
        table(
            20_004, row -> new double[] {row < 4 ? 1 : 0, row >= 4 && row < 1004 ? 1 : 0}, x -> 0);
    Arrays.fill(table.labels, 1, 104, 1);
    table.labels[20_000] = 1;
    Estimate estimate = table.fit(link);
    assertThat(estimate.warning()).isNull();
    double[] predictors = table.predictors(estimate);
    assertThat(new double[] {predictors[0], predictors[4], predictors[2000]})
        .containsExactly(
            new double[] {link.link(0.75), link.link(0.1), link.link(1 / 19_000.0)}, within(1e-8));
  }

  @ParameterizedTest
  @EnumSource
  void separatedLabelsAreFittedWithAWarning(BinomialDeviance link) {
    LocalTable table = table(40, row -> new double[] {row}, x -> x[0] < 20 ? 0 : 1);
    for (int maxIter : new int[] {25, 2000}) {
      Estimate estimate =
          ReweightedLeastSquares.fit(
              table.rows(), link, true, 0, new StopRule(maxIter, 1e-6), LocalTable.NEWTON);
      assertThat(estimate.warning()).contains("separate the labels");
      assertThat(table.predictors(estimate)[19]).isLessThan(link.link(1e-4));
      assertThat(table.predictors(estimate)[20]).isGreaterThan(link.link(1 - 1e-4));
    }
  }

  @Test
  void anOptimumAtAMeanOfZeroIsFound() {
    LocalTable table = table(101, row -> new double[] {row}, x -> x[0] > 80 ? 5 : 0);
    Estimate estimate = table.fit(new TweedieDeviance(1, 1));
    assertThat(estimate.warning()).isNull();
    assertThat(estimate.weights()).containsExactly(new double[] {100 / 5050.0, 0}, within(1e-6));
  }

  /** The problem is convex, so a point is optimal if no valid point near it is better. */
  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void noValidCoefficientsBeatThoseAtTheBoundary(long seed) {
    random.setSeed(seed);
    LocalTable table =
        table(
            300,
            row -> random.doubles(3).toArray(),
            x -> Math.floor(random.nextDouble() * Math.pow(2 * x[0] + x[1], 3) / 4));
    TweedieDeviance poisson = new TweedieDeviance(1, 1);
    ToDoubleFunction<double[]> loss =
        weights -> {
          double[] means =
              table.predictors(new Estimate(weights, new double[0], new double[0], null));
          return IntStream.range(0, means.length)
              .mapToDouble(
                  r ->
                      means[r] < 0
                          ? Double.POSITIVE_INFINITY
                          : poisson.loss(table.labels[r], means[r]))
              .sum();
        };
    double[] found = table.fit(poisson).weights();
    for (int trial = 0; trial < 2000; trial++) {
      double[] other = Arrays.stream(found).map(w -> w + 0.01 * random.nextGaussian()).toArray();
      assertThat(loss.applyAsDouble(other)).isGreaterThan(loss.applyAsDouble(found));
    }
  }

  @Test
  void aValidStartIsFoundWhereLeastSquaresGiveNone() {
    LocalTable table =
        table(
            100,
            row -> row == 0 ? new double[] {1, -3} : new double[] {row % 2, 1 - row % 2},
            x -> 1);
    Estimate estimate = withoutIntercept(table, GAMMA);
    assertThat(estimate.warning()).isNull();
    // The score equations imply Σ y η = n.
    assertThat(Arrays.stream(table.predictors(estimate)).sum()).isCloseTo(100, within(1e-8));
    assertThat(table.predictors(estimate)[0]).isPositive();
  }

  @Test
  void aModelWithoutValidMeansIsRefused() {
    LocalTable table = table(10, row -> new double[] {row - 2.5}, x -> 1);
    assertThatThrownBy(() -> withoutIntercept(table, GAMMA))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageEndingWith("set fitIntercept, or use the log link");
  }

  @Test
  void aCubicInTheYearBesideRedundantIndicatorsIsFitted() {
    LocalTable centered =
        table(
            500,
            row -> new double[] {row % 25, Math.pow(row % 25, 2), Math.pow(row % 25, 3), row % 2},
            x -> random.nextInt(5 + (int) Math.abs(x[0] - 8)));
    LocalTable raw = new LocalTable(new double[500][], centered.labels);
    for (int row = 0; row < 500; row++) {
      double year = 2000 + row % 25;
      raw.features[row] =
          new double[] {year, year * year, year * year * year, row % 2, 1 - row % 2};
    }
    Estimate estimate =
        ReweightedLeastSquares.fit(
            raw.rows(), POISSON, true, 0, LocalTable.DEFAULT_STOP, LocalTable.BFGS);
    assertThat(estimate.warning()).isNull();
    assertThat(raw.predictors(estimate))
        .containsExactly(centered.predictors(centered.fit(POISSON)), within(1e-7));
  }

  @Test
  void reuseSumsOnlyTheFirstAndTheLastMatrix() {
    LocalTable table =
        table(
            5000,
            row -> random.doubles(20).toArray(),
            x -> Math.floor(Math.exp(x[0] - x[1]) * random.nextExponential()));
    Estimate reused =
        ReweightedLeastSquares.fit(
            table.rows(), POISSON, true, 0, LocalTable.DEFAULT_STOP, LocalTable.BFGS);
    assertThat(table.numMatrixPasses).isEqualTo(2);
    assertThat(table.numPasses).isLessThan(20);
    assertThat(reused.weights()).containsExactly(table.fit(POISSON).weights(), within(1e-10));
  }
}
