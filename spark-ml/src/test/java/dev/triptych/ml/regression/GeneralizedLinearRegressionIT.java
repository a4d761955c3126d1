package dev.triptych.ml.regression;

import static org.apache.spark.sql.functions.expr;
import static org.apache.spark.sql.functions.lit;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.InvalidInputException;
import dev.triptych.ml.Agreement;
import dev.triptych.ml.Frames;
import dev.triptych.ml.RunSummary;
import org.apache.spark.ml.feature.HashingTF;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionModel;
import org.apache.spark.ml.regression.GeneralizedLinearRegressionTrainingSummary;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class GeneralizedLinearRegressionIT {
  /** Counts from 0 to 9, and the logarithm of how long each was counted. */
  private static final Dataset<Row> COUNTS =
      Frames.numbers(300, 2, 2)
          .selectExpr(
              "round(exp((label + 20) / 8)) AS label",
              "double(label > -20) AS isHigh",
              "features",
              "weight",
              "ln(1 + pmod(hash(label), 4)) AS offset")
          .localCheckpoint();

  @Test
  void countsAreFittedAsByMllib() {
    agreesWithMllib("poisson", "label", true, 0.3, "offset");
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "poisson, label, true, 0, offset",
    "poisson, label, true, 0.3, ''",
    "poisson, label, false, 0, offset",
    "gaussian, label, true, 0.3, offset",
    "gaussian, label, false, 0, ''",
    "binomial, isHigh, true, 0, ''"
  })
  void agreesWithMllib(
      String family, String label, boolean intercept, double penalty, String offset) {
    GeneralizedLinearRegression estimator =
        new GeneralizedLinearRegression()
            .setFamily(family)
            .setLabelCol(label)
            .setFitIntercept(intercept)
            .setRegParam(penalty)
            .setWeightCol("weight")
            .setOffsetCol(offset)
            .setTol(1e-12);
    GeneralizedLinearRegressionModel mllib = estimator.fit(COUNTS);
    assertThat(mllib.summary().solver()).isEqualTo("irls");
    GeneralizedLinearRegressionModel ours =
        estimator.setSyncAlgorithm("lbfgs").setMaxIter(1000).fit(COUNTS);
    assertThat(ours.summary().solver()).isEqualTo("lbfgs");
    Agreement.assertAgree(ours.coefficients(), mllib.coefficients());
    assertThat(ours.intercept()).isCloseTo(mllib.intercept(), withinPercentage(0.01));
    Agreement.assertAgree(ours.summary().deviance(), mllib.summary().deviance());
  }

  /** Of which MLlib takes 4096. */
  @Test
  void moreFeaturesAreTrainedHere() {
    Dataset<Row> words =
        COUNTS
            .sparkSession()
            .range(200)
            .selectExpr(
                "double(1 + id % 3) AS label", "array('a' || id % 3, 'b' || id % 7) AS words");
    GeneralizedLinearRegressionTrainingSummary summary =
        new GeneralizedLinearRegression()
            .setFamily("poisson")
            .fit(
                new HashingTF()
                    .setNumFeatures(5000)
                    .setInputCol("words")
                    .setOutputCol("features")
                    .transform(words))
            .summary();
    assertThat(summary.deviance()).isLessThan(1e-3 * summary.nullDeviance());
  }

  /** With consistency bsp nothing depends on who is first. */
  @Test
  @Tag("slow")
  void everyModeComesNearTheOptimum() {
    GeneralizedLinearRegression estimator =
        new GeneralizedLinearRegression()
            .setFamily("poisson")
            .setOffsetCol("offset")
            .setConsistency("bsp")
            .setEpochs(40)
            .setNumWorkers(2);
    GeneralizedLinearRegressionTrainingSummary best = estimator.fit(COUNTS).summary();
    for (String mode : new String[] {"async", "gossip"}) {
      GeneralizedLinearRegressionTrainingSummary summary =
          estimator.setMode(mode).fit(COUNTS).summary();
      assertThat(RunSummary.of(summary).run().description().mode()).isEqualTo(mode);
      assertThat(summary.deviance()).as(mode).isCloseTo(best.deviance(), withinPercentage(2));
      assertThat(summary.nullDeviance()).isCloseTo(best.nullDeviance(), withinPercentage(0.01));
    }
  }

  @Test
  void whatItCannotTrainIsRefusedInOneLine() {
    GeneralizedLinearRegression estimator = new GeneralizedLinearRegression("uid").setMode("async");
    assertThatThrownBy(() -> estimator.setFamily("binomial").setRegParam(1).fit(COUNTS))
        .hasMessage("uid: family binomial with link logit and a penalty need mode sync, not async");
    assertThatThrownBy(() -> estimator.setRegParam(0).fit(COUNTS))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageStartingWith("column label: expected one of the labels [0, 1], got ");
    Dataset<Row> negative = COUNTS.withColumn("label", COUNTS.col("label").minus(1));
    assertThatThrownBy(() -> estimator.setFamily("poisson").fit(negative))
        .hasMessage("column label: expected a label of at least 0, got -1.0");
  }

  /** Training folds offsets into labels and weights, which the user has never seen. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          gaussian | offset | NaN      | Offsets MUST NOT be Null or NaN
          poisson  | offset | null     | Offsets MUST NOT be Null or NaN
          poisson  | offset | Infinity | Offsets MUST NOT be Infinity
          poisson  | offset | 1000     | column offset: expected the logarithm of an exposure, from -700 to 700, got 1000.0
          poisson  | weight | -2       | Weights MUST NOT be Negative or Infinity, but got -2.0
          poisson  | label  | -2       | column label: expected a label of at least 0, got -2.0
          """)
  @Tag("slow")
  void aBadValueBesideOffsetsIsReportedAsGiven(
      String family, String column, String value, String message) {
    Dataset<Row> rows =
        COUNTS
            .withColumn("offset", lit(0.5))
            .withColumn(
                column,
                expr("if(isHigh = 1, try_cast('%s' AS double), %s)".formatted(value, column)));
    GeneralizedLinearRegression estimator =
        new GeneralizedLinearRegression()
            .setFamily(family)
            .setWeightCol("weight")
            .setOffsetCol("offset")
            .setMode("async");

    assertThatThrownBy(() -> estimator.fit(rows)).hasMessageContaining(message);
  }

  @Test
  void aFractionBetweenTheClassesIsReportedWithItsColumn() {
    Dataset<Row> rows = COUNTS.withColumn("share", expr("if(weight > 2, 0.5, isHigh)"));
    GeneralizedLinearRegression estimator =
        new GeneralizedLinearRegression().setFamily("binomial").setLabelCol("share");

    assertThatThrownBy(() -> estimator.setMode("async").fit(rows))
        .hasMessageContaining("column share: expected one of the labels [0, 1], got 0.5");
  }
}
