package dev.triptych.ml.regression;

import static org.apache.spark.ml.functions.array_to_vector;
import static org.apache.spark.sql.functions.expr;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.ml.Fit;
import dev.triptych.testing.LoggedWarnings;
import dev.triptych.testing.SparkSessions;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionModel;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.ml.regression.LinearRegressionTrainingSummary;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Regressions whose right result has a closed form, which MLlib misses. */
@Tag("slow")
class RegressionOptimumIT {
  private static Dataset<Row> rows(String features, String label) {
    return SparkSessions.local()
        .range(0, 200, 1, 2)
        .withColumn("features", array_to_vector(expr("array(" + features + ")")))
        .withColumn("label", expr("double(" + label + ")"));
  }

  /** Two groups with the means 1 and 3 in this unit, from a tenth of their rows. */
  private static Dataset<Row> claims(double unit, double others) {
    return rows(
        "id % 2",
        "(1 + id %% 2 * 2) * %sd * if(id < 20, %sd, %sd)".formatted(unit, 10 - 9 * others, others));
  }

  private static GeneralizedLinearRegression tweedie(double variancePower, double linkPower) {
    return new GeneralizedLinearRegression()
        .setFamily("tweedie")
        .setVariancePower(variancePower)
        .setLinkPower(linkPower);
  }

  @ParameterizedTest
  @CsvSource({"1, 0, 700, 0", "1.5, 0, 2000, 0", "1.5, -0.5, 1e-9, 0", "2, -1, 30, 0.01"})
  void eachGroupGetsItsMean(double variancePower, double linkPower, double unit, double others) {
    try (LoggedWarnings warnings = new LoggedWarnings(DirectFit.class)) {
      GeneralizedLinearRegressionModel model =
          tweedie(variancePower, linkPower).fit(claims(unit, others));
      assertThat(model.predict(Vectors.dense(0.0)) / unit).isCloseTo(1, within(1e-9));
      assertThat(model.predict(Vectors.dense(1.0)) / unit).isCloseTo(3, within(1e-9));
      assertThat(warnings.lines()).isEmpty();
    }
  }

  @Test
  void theTweedieDevianceScalesWithTheLabel() {
    // 180 zeros add 4 √μ each, and 20 labels of 10 μ add 4 √μ (√10 − 1)² each.
    double inUnits = 4 * (90 + 10 * Math.pow(Math.sqrt(10) - 1, 2)) * (1 + Math.sqrt(3));
    assertThat(tweedie(1.5, 0).fit(claims(1e-4, 0)).summary().deviance())
        .isCloseTo(inUnits / 100, withinPercentage(1e-7));
  }

  /** MLlib's summary fits the null model with offsets by calling the estimator again. */
  @Test
  void modelsWithoutUsefulFeaturesGetTheMean() {
    GeneralizedLinearRegressionModel model =
        new GeneralizedLinearRegression()
            .setFamily("poisson")
            .setMode("gossip")
            .setOffsetCol("offset")
            .fit(rows("1", "if(id < 20, 7000, 0)").withColumn("offset", expr("ln(2)")));
    assertThat(model.intercept()).isCloseTo(Math.log(350), within(1e-9));
    assertThat(model.summary().nullDeviance())
        .isCloseTo(40 * 7000 * Math.log(10), withinPercentage(1e-7));
  }

  @Test
  void reachingMaxIterIsReported() {
    GeneralizedLinearRegression estimator = tweedie(1, 0).setMaxIter(1);
    try (LoggedWarnings warnings = new LoggedWarnings(DirectFit.class)) {
      assertThat(estimator.fit(claims(1, 0)).summary().numIterations()).isOne();
      assertThat(warnings.lines())
          .singleElement()
          .asString()
          .contains(estimator.uid(), "has not converged after maxIter = 1 ");
    }
  }

  @Test
  void countsAreRefusedAsProportions() {
    Dataset<Row> rows = rows("id", "id % 3").withColumn("weight", expr("0.005d"));
    assertThatThrownBy(
            () ->
                new GeneralizedLinearRegression()
                    .setFamily("binomial")
                    .setWeightCol("weight")
                    .fit(rows))
        .hasMessageStartingWith(
            "column label: expected a proportion from 0 to 1 for family binomial, got 2.0");
  }

  @Test
  void aSlopeOnUnixTimesHasItsStandardError() {
    LinearRegressionModel model =
        new LinearRegression().fit(rows("1.7e9 + id div 2", "(id div 2) / 12 + id % 2"));
    assertThat(model.coefficients().apply(0)).isCloseTo(1 / 12.0, within(1e-12));
    double sumOfSquares = 200 * (100 * 100 - 1) / 12.0;
    assertThat(model.summary().coefficientStandardErrors()[0])
        .isCloseTo(Math.sqrt(50.0 / 198 / sumOfSquares), withinPercentage(1e-5));
  }

  /** The line explains a variance of 3/4, and leaves one of 1/4. */
  @ParameterizedTest
  @CsvSource({"normal, squaredError", "l-bfgs, squaredError", "l-bfgs, huber"})
  void r2IsRightForWeightsThatSumToOne(String solver, String loss) {
    Dataset<Row> rows =
        rows("id div 100", "2 * (id div 100) + id % 2")
            .withColumn("weight", expr("if(id < 100, 1, 3) / 400"));
    LinearRegressionTrainingSummary summary =
        new LinearRegression()
            .setSolver(solver)
            .setLoss(loss)
            .setWeightCol("weight")
            .fit(rows)
            .summary();
    assertThat(summary.r2()).isCloseTo(0.75, within(1e-6));
    assertThat(summary.r2adj()).isCloseTo(1 - 0.25 * 199 / 198, within(1e-6));
  }

  @Test
  void ignoringAColumnOfOnesWithoutAnInterceptIsReported() {
    Dataset<Row> rows = rows("1, id % 2", "5 + id % 2");
    LinearRegression estimator = new LinearRegression().setFitIntercept(false);
    try (LoggedWarnings warnings = new LoggedWarnings(Fit.class)) {
      assertThat(estimator.fit(rows).coefficients().toArray())
          .containsExactly(new double[] {5, 1}, within(1e-9));
      assertThat(warnings.lines()).isEmpty();
      assertThat(estimator.setRegParam(0.1).fit(rows).coefficients().apply(0)).isZero();
      assertThat(estimator.setSolver("l-bfgs").fit(rows).coefficients().apply(0)).isZero();
      assertThat(warnings.lines()).hasSize(2).allMatch(line -> line.contains("set fitIntercept"));
    }
  }
}
