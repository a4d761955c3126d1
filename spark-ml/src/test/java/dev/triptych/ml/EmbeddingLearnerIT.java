package dev.triptych.ml;

import static org.apache.spark.sql.functions.col;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.ml.classification.EmbeddingClassificationModel;
import dev.triptych.ml.classification.EmbeddingClassifier;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.regression.EmbeddingRegressionModel;
import dev.triptych.ml.regression.EmbeddingRegressor;
import dev.triptych.testing.SparkSessions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.commons.io.FileUtils;
import org.apache.spark.ml.functions;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The learner of the estimators on IDs. */
@Tag("slow")
class EmbeddingLearnerIT {
  @TempDir Path folder;

  /** Clicks on 30 ads, by 100 visitors of whom 20 are replaced each day. */
  static Dataset<Row> day(int day, int numRows) {
    return SparkSessions.local()
        .range(100_000L * day, 100_000L * day + numRows, 1, 2)
        .selectExpr(
            "id",
            "pmod(hash(id, 1), 100) + %d AS visitor".formatted(20 * day),
            "concat('ad-', pmod(hash(id, 2), 30)) AS ad",
            "2000 + pmod(hash(id, 3), 21) AS year")
        .selectExpr(
            "*",
            "sin(visitor) + sin(hash(ad)) + (year - 2010) / 10 + hash(id, 4) / 1e9 AS amount",
            "int(amount > 0) AS label")
        .withColumn(
            "numbers",
            functions.array_to_vector(org.apache.spark.sql.functions.expr("array(double(year))")));
  }

  static EmbeddingClassifier classifier() {
    return new EmbeddingClassifier()
        .setIdCols("visitor", "ad")
        .setFeaturesCol("numbers")
        .setFactorSize(2)
        .setMode("sync");
  }

  private static double logLoss(EmbeddingClassificationModel model, Dataset<Row> rows) {
    return model
        .transform(rows)
        .withColumn("p", functions.vector_to_array(col("probability"), "float64"))
        .selectExpr("avg(-ln(p[label]))")
        .first()
        .getDouble(0);
  }

  static List<String> entries(IncrementalLearner<EmbeddingClassificationModel> learner) {
    return learner.model().embeddings().collectAsList().stream()
        .map(Row::toString)
        .sorted()
        .toList();
  }

  private static Dataset<Row> visitors(String... ids) {
    return SparkSessions.local()
        .createDataset(Arrays.asList(ids), Encoders.STRING())
        .selectExpr("value AS visitor", "pmod(hash(value), 2) AS label");
  }

  private static List<String> counts(IncrementalLearner<EmbeddingClassificationModel> learner) {
    return learner
        .model()
        .embeddings()
        .where("NOT shared")
        .selectExpr("concat(nvl(id, 'null'), ' ', count)")
        .as(Encoders.STRING())
        .collectAsList();
  }

  private IncrementalLearner<EmbeddingClassificationModel> linear(int minCount) {
    return linear(minCount, folder.toString());
  }

  private static IncrementalLearner<EmbeddingClassificationModel> linear(
      int minCount, String folder) {
    SparkSessions.local();
    return new EmbeddingClassifier()
        .setIdCols("visitor")
        .setFactorSize(0)
        .setMinCount(minCount)
        .setMode("sync")
        .incremental(folder);
  }

  @ParameterizedTest
  @CsvSource({"sync, 0", "async, 2", "gossip, 2"})
  void predictsTheNextDayAsWellAsAFitOfAllDays(String mode, int factorSize) {
    Dataset<Row> tomorrow = day(3, 3000);
    EmbeddingClassifier estimator = classifier().setMode(mode).setFactorSize(factorSize);
    IncrementalLearner<EmbeddingClassificationModel> learner =
        estimator.incremental(folder.toString());
    IntStream.range(0, 3).forEach(day -> learner.update(day(day, 3000), day));

    double loss = logLoss(learner.model(), tomorrow);
    learner.update(tomorrow, 3);

    Dataset<Row> all = day(0, 3000).union(day(1, 3000)).union(day(2, 3000));
    assertThat(loss).isLessThan(1.02 * logLoss(estimator.fit(all), tomorrow));
    assertThat(learner.history().where("batchId = 3").first().<Double>getAs("loss"))
        .isCloseTo(loss, within(1e-5));
  }

  @Test
  void aRegressorTakesLabelsInAnyUnit() {
    UnaryOperator<Dataset<Row>> prices =
        rows -> rows.withColumn("label", col("amount").multiply(1e4).plus(1e6));
    Dataset<Row> tomorrow = prices.apply(day(1, 3000));
    IncrementalLearner<EmbeddingRegressionModel> learner =
        new EmbeddingRegressor()
            .setIdCols("visitor", "ad")
            .setFeaturesCol("numbers")
            .incremental(folder.toString());
    learner.update(prices.apply(day(0, 3000)), 0);
    learner.update(prices.apply(day(1, 6000).where("id >= 103000")), 1);

    // The noise is uniform with a standard deviation of 12,400, and the labels have about 17,000.
    assertThat(
            learner
                .model()
                .transform(tomorrow)
                .selectExpr("sqrt(avg(pow(prediction - label, 2)))")
                .first()
                .getDouble(0))
        .isLessThan(13_300);
  }

  @Test
  void anIdIsAdmittedOnceItsRowsOfAllBatchesReachTheMinimum() {
    IncrementalLearner<EmbeddingClassificationModel> learner = linear(3);
    learner.update(visitors("a", "a", "7", null, null, "007"), 1);
    assertThat(counts(learner)).isEmpty();

    learner.update(visitors("a", "7", null, "007"), 2);
    learner.update(visitors("7").withColumn("visitor", col("visitor").cast("int")), 3);

    assertThat(counts(learner)).containsExactlyInAnyOrder("a 3", "null 3", "7 3");
  }

  @Test
  void anUnseenIdExpiresAndIsCountedAnew() {
    linear(2).setExpireAfter(2).update(visitors("a", "a", "b", "b", "c"), 1);
    IncrementalLearner<EmbeddingClassificationModel> learner =
        IncrementalLearner.load(folder.toString());
    learner.update(visitors("b"), 2);
    assertThat(counts(learner)).containsExactlyInAnyOrder("a 2", "b 3");

    learner.update(visitors("b"), 3);
    learner.update(visitors("a", "c"), 4);

    assertThat(counts(learner)).containsExactly("b 4");
    assertThatThrownBy(
            () -> new LogisticRegression().incremental(folder + "/other").setExpireAfter(2))
        .hasMessageContaining("only the estimators on IDs");
  }

  @Test
  void aRollbackAndTheCorrectedDayEqualARunWithoutTheBadOne() {
    Dataset<Row> first = day(0, 600);
    IncrementalLearner<EmbeddingClassificationModel> clean =
        classifier().incremental(folder + "/clean");
    IncrementalLearner<EmbeddingClassificationModel> learner =
        classifier().incremental(folder + "/undone");
    List.of(clean, learner).forEach(each -> each.update(first, 0));
    learner.update(day(5, 600).withColumn("label", col("label").multiply(0)), 1);

    learner.rollback(0);
    List.of(clean, learner, learner).forEach(each -> each.update(day(1, 600), 1));

    assertThat(entries(learner)).isEqualTo(entries(clean));
    assertThatThrownBy(() -> learner.update(day(2, 600), 1))
        .hasMessageContaining("other rows have been learned");
    assertThatThrownBy(
            () ->
                classifier()
                    .setIdCols("ad", "visitor")
                    .incremental(folder + "/undone")
                    .update(first, 2))
        .hasMessageContaining("expected [visitor, ad, numbers] as before");
  }

  @Test
  void theFolderKeepsTheTablesOfSevenRollbacksAndNoticesALostFile() throws IOException {
    IncrementalLearner<EmbeddingClassificationModel> learner = linear(1);
    FileUtils.forceMkdir(folder.resolve("table-0000000001-of-a-killed-writer").toFile());
    IntStream.rangeClosed(1, 9).forEach(batch -> learner.update(visitors("v" + batch), batch));

    File[] tables = folder.toFile().listFiles(File::isDirectory);
    assertThat(tables).hasSize(8);
    assertThatThrownBy(() -> learner.rollback(1)).hasMessageContaining("no longer has the state");
    learner.rollback(2);
    assertThat(counts(learner)).containsExactlyInAnyOrder("v1 1", "v2 1");

    Arrays.sort(tables);
    FileUtils.cleanDirectory(tables[0]);
    assertThatThrownBy(() -> learner.update(visitors("w"), 3))
        .hasMessageContaining("expected 2 IDs, got 0");
    assertThatThrownBy(learner::model).hasMessageContaining("expected 2 IDs, got 0");
  }

  @Test
  void aStoredFolderContinues() throws IOException {
    SparkSessions.local();
    FileUtils.copyDirectory(
        new File("src/test/resources/checkpoints/learner-3-ids"), folder.toFile());
    IncrementalLearner<EmbeddingClassificationModel> learner =
        IncrementalLearner.load(folder.toString());
    assertThat(learner.model().embeddings().where("id = 'a'").first().<Float>getAs("weight"))
        .isEqualTo(-0.3703586f);

    learner.update(visitors("c"), 2);
    assertThat(counts(learner)).containsExactlyInAnyOrder("a 2", "c 2");
    learner.update(visitors("c"), 3);
    assertThat(counts(learner)).containsExactly("c 3");
  }

  /** Writes that fixture into a folder. */
  public static void main(String[] args) {
    linear(2, args[0]).setExpireAfter(2).update(visitors("a", "a", "b", "c"), 1);
    System.exit(0);
  }
}
