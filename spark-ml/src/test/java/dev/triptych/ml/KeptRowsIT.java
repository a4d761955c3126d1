package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.history.LearnerFolder;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.testing.LoggedWarnings;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.hadoop.conf.Configuration;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.evaluation.RegressionEvaluator;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Estimators learn from batches that are not representative, by keeping a sample of the rows. */
@Tag("slow")
class KeptRowsIT {
  @TempDir Path folder;

  @BeforeAll
  static void startSpark() {
    SparkSessions.local();
  }

  private int numKept() {
    LearnerFolder saved = new LearnerFolder(folder.toString(), new Configuration(), true);
    saved.requireVersion();
    return saved.kept().size();
  }

  @Test
  void latePositivesOfWeightedRowsGiveAFitOfAllRows() {
    Dataset<Row> all = Frames.halves(600, 1);
    LogisticRegression estimator =
        new LogisticRegression().setRegParam(0.01).setWeightCol("weight");

    LogisticRegressionModel model =
        Batches.learn(estimator, folder, List.of(all.where("label = 0"), all.where("label = 1")));

    assertThat(Clicks.logLoss(model, all))
        .isCloseTo(Clicks.logLoss(estimator.fit(all), all), within(1e-3));
    assertThat(IncrementalLearner.load(folder.toString()).explain())
        .contains("600 of at most 10,000");
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async", "gossip"})
  void aSampleStandsForTheNegativesOfAWideModel(String mode) {
    Dataset<Row> all = Batches.clicks(8000, 1 << 20, 400, 1, 1);
    Dataset<Row> test = Batches.clicks(4000, 1 << 20, 400, 1, 2);
    LogisticRegression estimator =
        new LogisticRegression().setRegParam(5e-4).setStandardization(false);
    double expected = Clicks.logLoss(estimator.fit(all), test);
    IncrementalLearner<LogisticRegressionModel> learner =
        estimator.setMode(mode).incremental(folder.toString()).setKeptRows(1000);

    learner.update(all.where("label = 0"), 1);
    learner.update(all.where("label = 1"), 2);

    assertThat(Clicks.logLoss(learner.model(), test)).isLessThan(1.03 * expected);
  }

  @Test
  void theFolderRemembersTheLimitAndZeroDeletesTheRows() {
    IncrementalLearner<?> first = new LogisticRegression().incremental(folder.toString());
    assertThatThrownBy(() -> first.setKeptRows(-1)).hasMessageContaining("keptRows: expected 0 to");
    first.setKeptRows(100).update(Batches.clicks(500, 1000, 20, 1, 1), 1);
    IncrementalLearner<?> second = IncrementalLearner.load(folder.toString());
    second.update(Batches.clicks(50, 1000, 20, 1, 2), 2);
    assertThat(numKept()).isEqualTo(100);

    try (LoggedWarnings warnings = new LoggedWarnings(IncrementalLearner.class)) {
      second.setKeptRows(0).update(Batches.clicks(500, 1000, 20, 1, 3).where("label = 1"), 3);

      assertThat(warnings.lines())
          .singleElement()
          .asString()
          .contains("batch 3: its labels differ");
    }
    assertThat(numKept()).isZero();
    assertThat(folder.toFile().list()).containsExactly("version-0000000003");
  }

  private static Dataset<Row> ratings(ExampleBlock rows) {
    return SparkSessions.local()
        .createDataFrame(
            IntStream.range(0, rows.numRows())
                .mapToObj(
                    r ->
                        RowFactory.create(
                            rows.columnAt(r, 0) - 9, rows.columnAt(r, 1), rows.label(r)))
                .toList(),
            StructType.fromDDL("user int, item int, rating double"))
        .coalesce(1);
  }

  private static double squaredError(Transformer model, ExampleBlock test) {
    return new RegressionEvaluator()
        .setLabelCol("rating")
        .setMetricName("mse")
        .evaluate(model.transform(ratings(test)));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  @Tag("extended")
  void alsIsNearOneBatchOfAllRatingsWhileItKeepsThem(int seed) throws IOException {
    RandomBatches data = RandomBatches.of(RandomBatches.movieLens(70), seed);
    ALS als = new ALS().setSeed(1).setColdStartStrategy("drop");

    ALSModel model =
        Batches.learn(als, folder, data.batches().stream().map(KeptRowsIT::ratings).toList());

    ALSModel whole = Batches.learn(als, folder.resolve("whole"), List.of(ratings(data.training())));
    assertThat(squaredError(model, data.test()))
        .isLessThan(1.03 * squaredError(whole, data.test()));
  }

  @Test
  void alsReplaysUsersAndItemsThatABatchLacks() {
    Dataset<Row> all =
        SparkSessions.local()
            .range(0, 240, 1, 1)
            .selectExpr(
                "int(id % 12) - 3 AS user",
                "int(id / 12) - 5 AS item", "1 + id % 12 / 4 + int(id / 12) / 9 AS rating");

    ALSModel model =
        Batches.learn(
            new ALS().setSeed(1),
            folder,
            List.of(all.where("rating < 4"), all.where("rating >= 4")));

    assertThat(new RegressionEvaluator().setLabelCol("rating").evaluate(model.transform(all)))
        .isLessThan(0.15);
  }
}
