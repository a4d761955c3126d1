package dev.triptych.ml.tuning;

import static org.apache.spark.sql.functions.expr;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.ml.Frames;
import dev.triptych.ml.classification.LinearSVC;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.regression.GeneralizedLinearRegression;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.ml.tuning.Metric.Scores;
import dev.triptych.testing.SparkSessions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.classification.DecisionTreeClassifier;
import org.apache.spark.ml.evaluation.BinaryClassificationEvaluator;
import org.apache.spark.ml.evaluation.Evaluator;
import org.apache.spark.ml.evaluation.MulticlassClassificationEvaluator;
import org.apache.spark.ml.evaluation.RegressionEvaluator;
import org.apache.spark.mllib.evaluation.BinaryClassificationMetrics;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import scala.Tuple3;

/** MLlib's evaluators are the oracle. */
@Tag("slow")
class ScoringIT {
  /** Scores the models in one batch, and each from its predictions. */
  private static void assertSameMetrics(
      Evaluator evaluator, Dataset<Row> rows, Model<?>... models) {
    ModelBatch batch = new ModelBatch();
    for (int k = 0; k < models.length; k++) {
      Scoring scoring = Objects.requireNonNull(Scoring.of(models[k], evaluator, rows));
      batch.add(new ModelBatch.Member(k, scoring));
    }
    FoldResults results = new FoldResults(models.length, false);
    batch.score(rows, results);
    for (int k = 0; k < models.length; k++) {
      Dataset<Row> predictions = models[k].transform(rows);
      ModelBatch alone = new ModelBatch();
      alone.add(
          new ModelBatch.Member(
              0, Objects.requireNonNull(Scoring.ofOutputs(evaluator, predictions.schema()))));
      FoldResults ofPredictions = new FoldResults(1, false);
      alone.score(predictions, ofPredictions);
      double expected = evaluator.evaluate(predictions);
      assertThat(new double[] {results.metrics()[k], ofPredictions.metrics()[0]})
          .as("%s of %s", evaluator, models[k])
          .containsExactly(new double[] {expected, expected}, within(1e-11));
    }
  }

  @Test
  void areasAgreeForEveryScoreColumn() {
    Dataset<Row> rows = Frames.halves(300, 1);
    Model<?> logistic = new LogisticRegression().setThreshold(0.3).fit(rows);
    Model<?> tree = new DecisionTreeClassifier().setMaxDepth(2).fit(rows);
    Dataset<Row> test = Frames.halves(200, 2).repartition(3).localCheckpoint();
    var evaluator = new BinaryClassificationEvaluator();
    assertSameMetrics(evaluator, test, logistic, tree, new LinearSVC().fit(rows));
    evaluator.setWeightCol("weight").setMetricName("areaUnderPR");
    assertSameMetrics(evaluator.setRawPredictionCol("probability"), test, logistic, tree);
    assertSameMetrics(evaluator.setRawPredictionCol("prediction"), test, logistic);
  }

  @Test
  void areasOverManyRangesAreThoseOfOnePartition() {
    Random random = new Random(3);
    List<Scores> blocks = new ArrayList<>();
    List<List<Tuple3<Object, Object, Object>>> byModel =
        List.of(new ArrayList<>(), new ArrayList<>());
    for (int block = 0; block < 8; block++) {
      double[] labels = random.ints(250, 0, 2).asDoubleStream().toArray();
      double[] weights = random.doubles(250).toArray();
      for (int model = 0; model < 2; model++) {
        double[] values = new double[250];
        for (int k = 0; k < values.length; k++) {
          double score = labels[k] + random.nextGaussian() - 0.5;
          values[k] = model == 0 ? score : Math.rint(score * 20); // Ties, and zeros of both signs.
          byModel.get(model).add(new Tuple3<>(values[k], labels[k], weights[k]));
        }
        blocks.add(new Scores(model, values, labels, weights));
      }
    }
    JavaRDD<Scores> scores = SparkSessions.localContext().parallelize(blocks, 3);
    for (int numBins : new int[] {0, 13}) {
      var roc = new AreaUnderCurve(true, numBins, 128).compute(scores, 2);
      var pr = new AreaUnderCurve(false, numBins, 128).compute(scores, 2);
      for (int model = 0; model < 2; model++) {
        var expected =
            new BinaryClassificationMetrics(
                SparkSessions.localContext().parallelize(byModel.get(model), 1).rdd(), numBins);
        assertThat(roc.get(model).orElseThrow()).isCloseTo(expected.areaUnderROC(), within(1e-12));
        assertThat(pr.get(model).orElseThrow()).isCloseTo(expected.areaUnderPR(), within(1e-12));
        expected.unpersist();
      }
    }
  }

  @Test
  void everyMulticlassMetricAgrees() {
    Model<?> model =
        new LogisticRegression()
            .setThresholds(new double[] {1, 2, 1, 1})
            .fit(Frames.classes(300, 4, 1));
    // Class 3 is predicted, but never a label.
    Dataset<Row> test =
        Frames.classes(200, 4, 2).where("label < 3").repartition(2).localCheckpoint();
    var evaluator =
        new MulticlassClassificationEvaluator()
            .setWeightCol("weight")
            .setMetricLabel(2)
            .setBeta(0.5)
            .setEps(0.05);
    for (String name :
        ("f1 accuracy weightedPrecision weightedRecall weightedTruePositiveRate"
                + " weightedFalsePositiveRate weightedFMeasure truePositiveRateByLabel"
                + " falsePositiveRateByLabel precisionByLabel recallByLabel fMeasureByLabel"
                + " hammingLoss logLoss")
            .split(" ")) {
      assertSameMetrics(evaluator.setMetricName(name), test, model);
    }
  }

  @Test
  void everyRegressionMetricAgrees() {
    Model<?> model = new LinearRegression().setRegParam(2).fit(Frames.numbers(200, 1, 1));
    Dataset<Row> test = Frames.numbers(100, 1, 2).repartition(2).localCheckpoint();
    var evaluator = new RegressionEvaluator().setWeightCol("weight");
    for (String name : List.of("rmse", "mse", "mae", "var")) {
      assertSameMetrics(evaluator.setMetricName(name), test, model);
    }
    assertSameMetrics(evaluator.setMetricName("r2").setThroughOrigin(true), test, model);
    assertSameMetrics(new RegressionEvaluator().setMetricName("r2"), test, model);
  }

  @Test
  void unknownUsersAndItemsAreDroppedAsByTransform() {
    Dataset<Row> ratings =
        SparkSessions.local()
            .range(0, 400, 1, 2)
            .selectExpr("id % 23 - 5 AS user", "id % 19 AS item", "float(1 + id % 5) AS rating");
    Dataset<Row> known = ratings.where("user < 15 AND item > 2");
    var als = new ALS().setMaxIter(2).setColdStartStrategy("drop");
    assertSameMetrics(
        new RegressionEvaluator().setLabelCol("rating"),
        ratings,
        als.setRank(2).fit(known),
        als.setRank(5).fit(known));
  }

  @Test
  void whatScoringCannotReproduceIsLeftToTheEvaluator() {
    Dataset<Row> rows = Frames.numbers(50, 1, 1);
    Model<?> plain = new LinearRegression().fit(rows);
    Model<?> withOffset = new GeneralizedLinearRegression().setOffsetCol("weight").fit(rows);

    assertThat(Scoring.of(withOffset, new RegressionEvaluator(), rows)).isNull();
    assertThat(Scoring.of(plain, new MulticlassClassificationEvaluator() {}, rows)).isNull();
    assertThat(Scoring.of(plain, new RegressionEvaluator().setPredictionCol("weight"), rows))
        .isNull();
    assertThat(Scoring.of(plain, new RegressionEvaluator().setLabelCol("missing"), rows)).isNull();
  }

  @Test
  void aMissingLabelIsAnError() {
    Dataset<Row> rows = Frames.numbers(50, 1, 1);
    Model<?> model = new LinearRegression().fit(rows);
    Dataset<Row> test = rows.withColumn("label", expr("if(weight > 2, null, label)"));

    assertThatThrownBy(() -> assertSameMetrics(new RegressionEvaluator(), test, model))
        .hasMessageContaining("column label: expected a value in every validation row");
  }
}
