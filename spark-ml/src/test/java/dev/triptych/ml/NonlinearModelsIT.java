package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.ml.classification.MultilayerPerceptronClassifier;
import dev.triptych.ml.regression.FMRegressor;
import dev.triptych.testing.SparkSessions;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.spark.ml.classification.MultilayerPerceptronClassificationModel;
import org.apache.spark.ml.evaluation.RegressionEvaluator;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Labels that depend on the product of two features: out of reach of a linear model. */
class NonlinearModelsIT {
  private static final Dataset<Row> DATA = products(500);

  private static Dataset<Row> products(int numRows) {
    Random random = new Random(9);
    List<Row> rows = new ArrayList<>();
    for (int i = 0; i < numRows; i++) {
      double a = random.nextGaussian();
      double b = random.nextGaussian();
      double product = a * b + 0.05 * random.nextGaussian();
      rows.add(
          RowFactory.create(
              product > 0 ? 1.0 : 0.0,
              product,
              Vectors.dense(a, b, random.nextGaussian()),
              Vectors.dense(a * b)));
    }
    return SparkSessions.local()
        .createDataFrame(
            rows,
            new StructType()
                .add("label", "double")
                .add("number", "double")
                .add("features", SQLDataTypes.VectorType())
                .add("product", SQLDataTypes.VectorType()))
        .coalesce(1)
        .localCheckpoint();
  }

  @Test
  @Tag("slow")
  void factorizationMachinesSeeProductsOfFeatures() {
    assertThat(
            new FMClassifier()
                .setFactorSize(2)
                .setInitStd(0.1)
                .setMaxIter(30)
                .fit(DATA)
                .summary()
                .accuracy())
        .isGreaterThan(0.95);
    Dataset<Row> predictions =
        new FMRegressor()
            .setLabelCol("number")
            .setFactorSize(2)
            .setInitStd(0.1)
            .setMaxIter(30)
            .fit(DATA)
            .transform(DATA);
    assertThat(new RegressionEvaluator().setLabelCol("number").evaluate(predictions))
        .as("root mean squared error of labels whose deviation is 1")
        .isLessThan(0.1);
  }

  /** One feature has no product, which leaves ridge regression: one minimum. */
  @Test
  @Tag("slow")
  void thePenaltyOfAnFmRegressorWeighsAsMuchAsMllibs() {
    double mllib =
        new org.apache.spark.ml.regression.FMRegressor()
            .setFeaturesCol("product")
            .setLabelCol("number")
            .setFitIntercept(false)
            .setRegParam(2)
            .setSolver("gd")
            .setStepSize(0.3)
            .setMaxIter(40)
            .setTol(0)
            .fit(DATA)
            .linear()
            .apply(0);
    double ours =
        new FMRegressor()
            .setFeaturesCol("product")
            .setLabelCol("number")
            .setFitIntercept(false)
            .setRegParam(2)
            .setSolver("gd")
            .setSyncAlgorithm("lbfgs")
            .setValidationFraction(0)
            .setTol(1e-12)
            .fit(DATA)
            .linear()
            .apply(0);
    Agreement.assertAgree(ours, mllib);
  }

  @Test
  @Tag("slow")
  void aNetworkLearnsWhatMllibsLearns() {
    MultilayerPerceptronClassificationModel mllib =
        new org.apache.spark.ml.classification.MultilayerPerceptronClassifier()
            .setLayers(new int[] {3, 8, 2})
            .setSeed(1)
            .setMaxIter(60)
            .fit(DATA);
    MultilayerPerceptronClassificationModel ours =
        new MultilayerPerceptronClassifier()
            .setLayers(new int[] {3, 8, 2})
            .setSeed(1)
            .setMaxIter(60)
            .fit(DATA);
    assertThat(ours.summary().accuracy())
        .isGreaterThan(0.95)
        .isGreaterThan(mllib.summary().accuracy() - 0.02);
  }

  @Test
  @Tag("slow")
  void aNetworkLearnsInEveryMode() {
    MultilayerPerceptronClassifier estimator =
        new MultilayerPerceptronClassifier()
            .setLayers(new int[] {3, 12, 2})
            .setSeed(1)
            .setNumWorkers(2)
            .setBatchSize(8)
            .setEpochs(60)
            .setOptimizer("adam")
            .setStepSize(0.05);
    for (String mode : new String[] {"async", "gossip"}) {
      assertThat(estimator.setMode(mode).fit(DATA).summary().accuracy())
          .as(mode)
          .isGreaterThan(0.9);
    }
  }
}
