package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.ml.SeededTable.Labels;
import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.ml.classification.LinearSVC;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.classification.MultilayerPerceptronClassifier;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.regression.FMRegressor;
import dev.triptych.ml.regression.GeneralizedLinearRegression;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.DoubleSummaryStatistics;
import java.util.List;
import java.util.Random;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.PredictionModel;
import org.apache.spark.ml.classification.ClassificationModel;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.regression.FMRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** Predictions do not depend on units, offsets, row order or partitioning. */
@Tag("slow")
class InvarianceIT {
  private static final List<String> MODES = List.of("sync", "async", "gossip");
  private static final int ROWS = 300;

  /** Penalties are set where MLlib defines them on standardized features. */
  enum Kind {
    LOGISTIC(Labels.TWO_CLASSES),
    LASSO(Labels.TWO_CLASSES),
    SOFTMAX(Labels.THREE_CLASSES),
    SVC(Labels.TWO_CLASSES),
    LINEAR(Labels.NUMBERS),
    NO_INTERCEPT(Labels.NUMBERS),
    POISSON(Labels.COUNTS),
    FM_REGRESSOR(Labels.NUMBERS),
    FM_CLASSIFIER(Labels.TWO_CLASSES),
    MLP(Labels.TWO_CLASSES);

    final Labels labels;

    Kind(Labels labels) {
      this.labels = labels;
    }

    ModeParams<?> estimator(double labelUnit) {
      return switch (this) {
        case LOGISTIC -> new LogisticRegression().setStandardization(false);
        case LASSO -> new LogisticRegression().setRegParam(0.02).setElasticNetParam(1);
        case SOFTMAX -> new LogisticRegression().setRegParam(0.01);
        case SVC -> new LinearSVC().setRegParam(0.1);
        case LINEAR ->
            new LinearRegression()
                .setSolver("l-bfgs")
                .setRegParam(0.1 * labelUnit)
                .setElasticNetParam(0.5);
        case NO_INTERCEPT ->
            new LinearRegression()
                .setSolver("l-bfgs")
                .setFitIntercept(false)
                .setStandardization(false);
        case POISSON ->
            new GeneralizedLinearRegression().setFamily("poisson").setSyncAlgorithm("lbfgs");
        case FM_REGRESSOR -> new FMRegressor();
        case FM_CLASSIFIER -> new FMClassifier();
        case MLP ->
            new MultilayerPerceptronClassifier().setLayers(new int[] {3, 2, 2}).setMaxIter(10);
      };
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"LOGISTIC", "LINEAR", "FM_REGRESSOR"})
  void unitsAndOffsetsDoNotMatter(Kind kind) {
    checkUnits(kind, 1);
  }

  @ParameterizedTest
  @EnumSource
  @Sampled({2, 4, 6, 8, 10})
  void unitsAndOffsetsDoNotMatterForAnyEstimator(Kind kind) {
    checkUnits(kind, 2);
  }

  @Test
  void orderAndPartitioningDoNotMatter() {
    checkOrder(Kind.SOFTMAX, 3);
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"FM_REGRESSOR", "FM_CLASSIFIER", "MLP"})
  @Sampled({3, 5, 7})
  void orderAndPartitioningDoNotMatterForAnyConvexEstimator(Kind kind) {
    checkOrder(kind, 4);
  }

  /** Explicit epochs turn refinement off, so the modes themselves have to be invariant. */
  private static void checkUnits(Kind kind, long seed) {
    for (String mode : MODES) {
      assertThat(predict(kind, mode, seed, 1e7, false, 1))
          .as(mode)
          .containsExactly(predict(kind, mode, seed, 1e-7, false, 1), within(0.02));
    }
  }

  private static void checkOrder(Kind kind, long seed) {
    double[] expected = predict(kind, "sync", seed, 1, true, 1);
    for (String mode : MODES) {
      assertThat(predict(kind, mode, seed, 1e5, true, 3))
          .as(mode)
          .containsExactly(expected, within(0.02));
    }
  }

  /** Fits the table in other units, and returns scores in the table's own; 1 changes nothing. */
  @SuppressWarnings("unchecked")
  private static double[] predict(
      Kind kind, String mode, long seed, double unit, boolean hasDefaultEpochs, int numPartitions) {
    SeededTable table = new SeededTable(kind.labels, ROWS, 3, seed);
    boolean mayShift = kind != Kind.NO_INTERCEPT && unit != 1;
    Random random = new Random(seed + Double.hashCode(unit));
    for (int j = 0; j < 3; j++) {
      table.changeFeature(
          j, Math.pow(unit, j - 1), mayShift ? Math.pow(10, random.nextDouble(1, 5)) : 0);
    }
    boolean isRegression = kind.labels == Labels.NUMBERS;
    double labelUnit = isRegression ? unit : 1;
    double labelOffset = isRegression && mayShift ? random.nextDouble(-1000, 1000) : 0;
    Arrays.setAll(table.labels, r -> labelUnit * (table.labels[r] + labelOffset));
    ModeParams<?> estimator = kind.estimator(labelUnit);
    estimator.setMode(mode);
    estimator.setConsistency("bsp");
    estimator.setNumWorkers(Math.max(2, numPartitions));
    if (!hasDefaultEpochs) {
      estimator.setEpochs(5);
    }
    Object model = ((Estimator<?>) estimator).fit(table.frame(numPartitions, numPartitions));
    double[] scores = new double[20];
    Arrays.setAll(
        scores,
        r ->
            model instanceof ClassificationModel
                ? margin(((ClassificationModel<Vector, ?>) model).predictRaw(table.vector(r)))
                : ((PredictionModel<Vector, ?>) model).predict(table.vector(r)) / labelUnit
                    - labelOffset);
    DoubleSummaryStatistics range = Arrays.stream(scores).summaryStatistics();
    assertThat(range.getMax() - range.getMin()).as("range of scores in %s", mode).isGreaterThan(1);
    return scores;
  }

  /** Only differences between the scores of classes are determined. */
  private static double margin(Vector scores) {
    return (scores.apply(scores.size() - 1) - scores.apply(0)) / 2;
  }

  @ParameterizedTest
  @CsvSource({"async,1e6", "gossip,1e-6"})
  void alsFitsNegativeIdsAndRatingsInAnyUnit(String mode, double unit) {
    Dataset<Row> ratings =
        SparkSessions.local()
            .range(400)
            .selectExpr(
                "hash(id % 20) AS user",
                "int(id div 20 - 10) AS item",
                "float((3 + sin(id % 20) * cos(id div 20)) * " + unit + ") AS rating");
    ALSModel model =
        new ALS()
            .setMode(mode)
            .setConsistency("bsp")
            .setRank(2)
            .setRegParam(0)
            .setMaxIter(20)
            .fit(ratings);

    double rmse =
        model
            .transform(ratings)
            .selectExpr("sqrt(avg(pow(prediction - rating, 2)))")
            .first()
            .getDouble(0);
    assertThat(rmse / unit).isLessThan(0.05);
  }

  @Test
  void aFactorizationMachineLearnsARareColumnInAnyUnit() {
    for (double unit : new double[] {1e-9, 1}) {
      List<Row> rows = new ArrayList<>();
      for (int r = 0; r < 200; r++) {
        double amount = r % 10 == 0 ? r % 3 - 1.5 : 0;
        rows.add(
            RowFactory.create(r % 2 + 2 * amount, Vectors.dense(r % 2, unit * amount).toSparse()));
      }
      StructType schema =
          new StructType().add("label", "double").add("features", SQLDataTypes.VectorType());

      FMRegressionModel model =
          new FMRegressor().fit(SparkSessions.local().createDataFrame(rows, schema));

      assertThat(model.predict(Vectors.dense(0, -1.5 * unit)))
          .as("in %s", unit)
          .isCloseTo(-3, within(0.05));
    }
  }
}
