package dev.triptych.ml.regression;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.ml.Agreement;
import dev.triptych.ml.Frames;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.ml.regression.LinearRegressionTrainingSummary;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class LinearRegressionIT {
  private static final Dataset<Row> DATA = Frames.numbers(300, 5, 2);

  @Test
  void theNormalEquationsBringStandardErrorsAndPValues() {
    LinearRegressionModel mllib =
        new org.apache.spark.ml.regression.LinearRegression().setWeightCol("weight").fit(varying());
    LinearRegressionModel ours = new LinearRegression().setWeightCol("weight").fit(varying());
    assertThat(ours.coefficients().toArray())
        .containsExactly(mllib.coefficients().toArray(), within(1e-10));
    assertThat(ours.summary().coefficientStandardErrors())
        .containsExactly(mllib.summary().coefficientStandardErrors(), within(1e-10));
    assertThat(ours.summary().pValues()).containsExactly(mllib.summary().pValues(), within(1e-10));
  }

  /** Without the feature that is always 0: standard errors need a regular matrix. */
  private static Dataset<Row> varying() {
    return new org.apache.spark.ml.feature.VectorSlicer()
        .setInputCol("features")
        .setOutputCol("varying")
        .setIndices(new int[] {0, 1, 2, 3, 4})
        .transform(DATA)
        .drop("features")
        .withColumnRenamed("varying", "features");
  }

  /** From an intercept of 0 it stops after 23 iterations, at a mean squared error of 0.88. */
  @Test
  void labelsFarFromZeroAreFittedAsWell() {
    Dataset<Row> far = Frames.walks(300, 60, 1);
    double exact = new LinearRegression().fit(far).summary().meanSquaredError();
    LinearRegressionTrainingSummary found =
        new LinearRegression().setSolver("l-bfgs").fit(far).summary();
    assertThat(found.meanSquaredError()).isCloseTo(exact, withinPercentage(1));
    assertThat(found.totalIterations()).as("iterations in MLlib's summary").isPositive();
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "true, true, 0",
    "true, true, 0.5",
    "true, true, 1",
    "true, false, 0",
    "false, true, 0",
    "false, true, 0.5",
    "false, true, 1"
  })
  void agreesWithMllib(boolean standardization, boolean intercept, double elasticNet) {
    LinearRegressionModel mllib =
        new org.apache.spark.ml.regression.LinearRegression()
            .setRegParam(0.3)
            .setElasticNetParam(elasticNet)
            .setStandardization(standardization)
            .setFitIntercept(intercept)
            .setWeightCol("weight")
            .setSolver("l-bfgs")
            .setMaxIter(1000)
            .setTol(1e-12)
            .fit(DATA);
    LinearRegressionModel ours =
        new LinearRegression()
            .setRegParam(0.3)
            .setElasticNetParam(elasticNet)
            .setStandardization(standardization)
            .setFitIntercept(intercept)
            .setWeightCol("weight")
            .setSolver("l-bfgs")
            .setMaxIter(1000)
            .setTol(1e-12)
            .fit(DATA);
    Agreement.assertAgree(ours.coefficients(), mllib.coefficients());
    Agreement.assertAgree(ours.intercept(), mllib.intercept());
    Agreement.assertAgree(ours.summary().meanSquaredError(), mllib.summary().meanSquaredError());
  }
}
