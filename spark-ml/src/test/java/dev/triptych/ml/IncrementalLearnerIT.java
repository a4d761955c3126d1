package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.InvalidInputException;
import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.testing.KeyedFileSystem;
import dev.triptych.testing.SparkSessions;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.commons.io.FileUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a learner promises about batches and its folder. */
class IncrementalLearnerIT {
  private static final int SIZE = 1 << 20;

  @TempDir Path folder;

  @BeforeAll
  static void startSpark() {
    SparkSessions.local();
  }

  private IncrementalLearner<LogisticRegressionModel> learner() {
    return new LogisticRegression().setSeed(1).incremental(folder.toString());
  }

  private static Dataset<Row> batch(int seed) {
    return Batches.clicks(200, SIZE, 2000, 1, seed);
  }

  private static List<Long> ids(IncrementalLearner<?> learner) {
    return learner.history().collectAsList().stream().map(row -> row.getLong(0)).toList();
  }

  private List<String> files() throws IOException {
    try (Stream<Path> all = Files.list(folder)) {
      return all.map(file -> file.getFileName().toString()).sorted().toList();
    }
  }

  @Test
  @Tag("slow")
  void aCorrectedDayAfterARollbackIsAsIfTheBadOnesHadNeverCome(@TempDir Path other) {
    IncrementalLearner<LogisticRegressionModel> clean =
        new LogisticRegression().setSeed(1).incremental(other.toString());
    IncrementalLearner<LogisticRegressionModel> learner = learner();
    for (int day = 1; day <= 2; day++) {
      clean.update(batch(day), day);
      learner.update(batch(day), day);
    }
    learner.update(batch(3).withColumn("label", functions.expr("1 - label")), 3);
    learner.update(batch(4), 4);

    learner().rollback(2);
    assertThatThrownBy(() -> learner.update(batch(5), 5))
        .hasMessageContaining("another learner has written");
    IncrementalLearner<LogisticRegressionModel> next = learner();
    assertThat(ids(next)).containsExactly(1L, 2L);
    assertThatThrownBy(() -> next.rollback(3)).hasMessageContaining("such as 1, got 3");
    next.update(batch(3), 3);
    clean.update(batch(3), 3);

    assertThat(next.model().coefficients()).isEqualTo(clean.model().coefficients());
    assertThat(next.model().intercept()).isEqualTo(clean.model().intercept());
  }

  @Test
  void aStreamDoesNotSkipTheBatchesThatARollbackHasUndone() {
    IncrementalLearner<LogisticRegressionModel> learner = learner();
    for (int number = 0; number < 3; number++) {
      inQuery(learner, number);
    }
    learner.rollback(0);

    assertThatThrownBy(() -> inQuery(learner, 3)).hasMessageContaining("undone batches 1 to 2");
    learner.update(batch(1), 1);
    assertThatThrownBy(() -> inQuery(learner, 3)).hasMessageContaining("undone batches 2 to 2");
    learner.update(batch(2).limit(0), 2);
    inQuery(learner, 3);
    assertThat(ids(learner)).containsExactly(0L, 1L, 3L);
  }

  @Test
  void aFolderOfFormat3KeepsItsInitialModelAndItsUndoneBatch() throws IOException {
    FileUtils.copyDirectory(new File("src/test/resources/checkpoints/learner-3"), folder.toFile());
    IncrementalLearner<LogisticRegressionModel> learner =
        IncrementalLearner.load(folder.toString());

    assertThat(ids(learner)).containsExactly(0L);
    assertThat(learner.model().coefficients().apply(7))
        .isCloseTo(1.4997827902592173, within(1e-12));
    assertThatThrownBy(() -> inQuery(learner, 2)).hasMessageContaining("undone batches 1 to 1");
    inQuery(learner, 1);
    assertThat(ids(learner)).containsExactly(0L, 1L);
  }

  /** Writes that fixture into a folder. */
  public static void main(String[] args) {
    SparkSessions.local();
    LogisticRegressionModel first =
        new LogisticRegressionModel(
            "first", Vectors.sparse(SIZE, new int[] {7}, new double[] {1.5}), 0);
    var learner =
        new LogisticRegression().setInitialModel(first).incremental(args[0]).setKeptRows(10);
    inQuery(learner, 0);
    inQuery(learner, 1);
    learner.rollback(0);
    System.exit(0);
  }

  /** Updates in a thread that has the properties of a streaming query's. */
  private static void inQuery(IncrementalLearner<?> learner, int number) {
    SparkContext spark = SparkSessions.local().sparkContext();
    spark.setLocalProperty("sql.streaming.queryId", "11111111-2222-3333-4444-555555555555");
    spark.setLocalProperty("streaming.sql.batchId", String.valueOf(number));
    try {
      learner.update(batch(number), number);
    } finally {
      spark.setLocalProperty("sql.streaming.queryId", null);
      spark.setLocalProperty("streaming.sql.batchId", null);
    }
  }

  @Test
  void aBatchIsScoredByTheModelBeforeIt() {
    IncrementalLearner<LogisticRegressionModel> learner = learner();
    learner.update(batch(1), 20261227);
    LogisticRegressionModel before = learner.model();

    learner.update(batch(2), 20261228);

    List<Row> history = learner.history().collectAsList();
    assertThat(history.get(0).<Double>getAs("loss")).isNull();
    assertThat(history.get(1).<Double>getAs("loss"))
        .isCloseTo(Clicks.logLoss(before, batch(2)), within(1e-12));
    assertThat(history.get(1).<Long>getAs("rows")).isEqualTo(200);
    assertThat(history.get(1).<Integer>getAs("newFeatures"))
        .isEqualTo(
            learner.model().coefficients().numNonzeros() - before.coefficients().numNonzeros())
        .isPositive();
    assertThat(learner.explain())
        .contains("sync, lbfgs", "the diagonal of the Hessian", "Gaussian prior");
  }

  @Test
  @Tag("slow")
  void eachIdCountsOnceInAnyOrder() {
    learner().update(batch(1), 1);
    learner().update(batch(3), 3);
    learner().update(batch(2), 2);
    Vector learned = learner().model().coefficients();

    learner().update(batch(1).repartition(2), 1);
    learner().update(batch(4).limit(0), 4);

    assertThat(ids(learner())).containsExactly(1L, 3L, 2L);
    assertThat(learner().model().coefficients()).isEqualTo(learned);
  }

  @Test
  @Tag("slow")
  void aBadBatchGetsOneLineAndChangesNothing() throws IOException {
    IncrementalLearner<LogisticRegressionModel> learner = learner();
    learner.update(batch(1), 1);
    List<String> files = files();
    Vector huge = Vectors.sparse(SIZE, new int[] {3}, new double[] {1e200});
    Map<String, Dataset<Row>> bad =
        Map.of(
            "Labels MUST NOT be Null or NaN",
                batch(2).withColumn("label", functions.lit(Double.NaN)),
            "expected labels below 2", batch(2).withColumn("label", functions.lit(2.0)),
            "expected vectors of size 1048576 as before, got 1000",
                Batches.clicks(9, 1000, 9, 1, 2),
            "features", batch(2).drop("features"),
            "squares are finite", Batches.of(List.of(RowFactory.create(1.0, huge))));

    bad.forEach(
        (reason, batch) ->
            assertThatThrownBy(() -> learner.update(batch, 2))
                .isInstanceOf(InvalidInputException.class)
                .hasMessageStartingWith("batch 2 was not learned: ")
                .hasMessageContaining(reason)
                .hasMessageNotContaining("\n"));
    assertThatThrownBy(() -> learner.update(batch(2), 1))
        .hasMessageContaining("other rows have been learned under this ID");

    Dataset<Row> sameLabels =
        Batches.of(
            batch(1).collectAsList().stream()
                .map(
                    row ->
                        RowFactory.create(
                            row.get(0),
                            Vectors.sparse(SIZE, new int[] {1, 2}, new double[] {1, 1})))
                .toList());
    assertThatThrownBy(() -> learner.update(sameLabels, 1)).hasMessageContaining("other rows");

    assertThat(files()).isEqualTo(files);
    learner.update(batch(2), 2);
    assertThat(learner.model().coefficients())
        .isEqualTo(
            Batches.learn(
                    new LogisticRegression().setSeed(1),
                    folder.resolve("undisturbed"),
                    List.of(batch(1), batch(2)))
                .coefficients());
  }

  @Test
  void aBatchWithSwappedLabelsIsNoReplay() {
    Vector one = Vectors.dense(1, 0);
    Vector other = Vectors.dense(0, 1);
    learner()
        .update(Batches.of(List.of(RowFactory.create(0.0, one), RowFactory.create(1.0, other))), 1);

    Vector rounded = Vectors.sparse(2, new int[] {1}, new double[] {Math.nextUp(1.0)});
    learner()
        .update(
            Batches.of(List.of(RowFactory.create(1.0, rounded), RowFactory.create(0.0, one))), 1);
    Dataset<Row> swapped =
        Batches.of(List.of(RowFactory.create(1.0, one), RowFactory.create(0.0, other)));

    assertThatThrownBy(() -> learner().update(swapped, 1)).hasMessageContaining("other rows");
  }

  @Test
  void aSecondWriterFencesOffTheFirst() {
    IncrementalLearner<LogisticRegressionModel> first = learner();
    first.update(batch(1), 1);
    learner().update(batch(2), 2);

    assertThat(ids(first)).containsExactly(1L, 2L);
    assertThatThrownBy(() -> first.update(batch(3), 3))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("another learner has written to this folder");
    assertThat(ids(learner())).containsExactly(1L, 2L);
  }

  @Test
  void anotherKindOfModelAndUnsupportedParamsAreRefused() {
    assertThatThrownBy(learner()::model).hasMessageContaining("no batch has been learned here yet");
    learner().update(batch(1), 1);

    assertThatThrownBy(() -> new FMClassifier().incremental(folder.toString()).update(batch(2), 2))
        .hasMessageContaining(
            "has a model of LogisticRegression (log loss, with intercept), but this is FMClassifier");
    assertThatThrownBy(() -> new ALS().setImplicitPrefs(true).incremental(folder.toString()))
        .hasMessageContaining("does not support implicitPrefs");
    assertThatThrownBy(
            () -> new LinearRegression().setValidationFraction(0.1).incremental(folder.toString()))
        .hasMessageContaining("does not support validationFraction");
  }

  @Test
  void aLoadedLearnerHasTheParamsAndASessionsCredentials() {
    SparkSession session = SparkSessions.local().newSession();
    KeyedFileSystem.SETTINGS.forEach(session.conf()::set);
    session.conf().set(KeyedFileSystem.KEY, "secret");
    String url = KeyedFileSystem.url(folder);

    LogisticRegressionModel model =
        session.withActive(
            () -> {
              new LogisticRegression()
                  .setPredictionCol("click")
                  .setThreshold(0.2)
                  .incremental(url)
                  .update(batch(1), 1);
              return IncrementalLearner.<LogisticRegressionModel>load(url).model();
            });

    assertThat(model.getThreshold()).isEqualTo(0.2);
    assertThat(model.transform(batch(2)).columns()).contains("click");
  }

  @Test
  @Tag("slow")
  void aStreamLearnsEachFileOnce() throws Exception {
    for (int file = 0; file < 3; file++) {
      batch(file).write().mode("append").parquet(folder + "/in");
    }
    IncrementalLearner<LogisticRegressionModel> learner =
        new LogisticRegression().setMode("async").incremental(folder + "/model");

    for (int start = 0; start < 2; start++) {
      StreamingQuery query = Batches.stream(folder, learner);
      assertThat(query.awaitTermination(60_000)).isTrue();
      Files.delete(folder.resolve("offsets/commits/2")); // As if the driver had died just before.
      Files.delete(folder.resolve("offsets/commits/.2.crc"));
    }

    assertThat(ids(learner)).containsExactly(0L, 1L, 2L);
  }

  private void stream(Dataset<Row> next) throws Exception {
    next.write().mode("append").parquet(folder + "/in");
    IncrementalLearner<?> restarted = new LogisticRegression().incremental(folder + "/model");
    assertThat(Batches.stream(folder, restarted).awaitTermination(60_000)).isTrue();
  }

  @Test
  @Tag("slow")
  void aStreamThatHasLostItsFolderFailsUntilItIsRestored() throws Exception {
    File model = folder.resolve("model").toFile();
    File backup = folder.resolve("backup").toFile();
    stream(batch(0).limit(0));
    stream(batch(1));
    FileUtils.copyDirectory(model, backup);
    stream(batch(2));
    FileUtils.deleteDirectory(model);

    assertThatThrownBy(() -> stream(batch(3)))
        .hasMessageContaining("has no model, but the query resumes at batch 3");

    FileUtils.moveDirectory(backup, model);
    IncrementalLearner<?> restored = new LogisticRegression().incremental(model.toString());
    assertThatThrownBy(() -> Batches.stream(folder, restored).awaitTermination(60_000))
        .hasMessageContaining("lacks batches 2 to 2");
    assertThat(ids(restored)).containsExactly(1L);

    restored.update(batch(2).limit(0), 2); // Gives up the lost batch.
    stream(batch(4));
    assertThat(ids(restored)).containsExactly(1L, 3L, 4L);
  }

  @Test
  @Tag("slow")
  void aGapIsFoundAlsoIfTheProgramNumbersTheBatchesItself() throws Exception {
    File model = folder.resolve("model").toFile();
    File backup = folder.resolve("backup").toFile();
    streamWithOwnIds(batch(0));
    FileUtils.copyDirectory(model, backup);
    streamWithOwnIds(batch(1));
    FileUtils.deleteDirectory(model);
    FileUtils.moveDirectory(backup, model);

    assertThatThrownBy(() -> streamWithOwnIds(batch(2)))
        .hasMessageContaining("lacks batches 1 to 1");
  }

  private void streamWithOwnIds(Dataset<Row> next) throws Exception {
    next.write().mode("append").parquet(folder + "/in");
    IncrementalLearner<?> restarted = new LogisticRegression().incremental(folder + "/model");
    StreamingQuery query =
        Batches.stream(folder, (rows, id) -> restarted.update(rows, 100 + 10 * id));
    assertThat(query.awaitTermination(60_000)).isTrue();
  }

  @Test
  @Tag("slow")
  void aProgramMaySkipTheFirstBatchesOfItsStream() throws Exception {
    batch(0).write().mode("append").parquet(folder + "/in");
    batch(1).write().mode("append").parquet(folder + "/in");
    IncrementalLearner<?> learner = new LogisticRegression().incremental(folder + "/model");

    StreamingQuery query =
        Batches.stream(
            folder,
            (rows, id) -> {
              if (id > 0) {
                learner.update(rows, id);
              }
            });

    assertThat(query.awaitTermination(60_000)).isTrue();
    assertThat(ids(learner)).containsExactly(1L);
  }

  @Test
  @Tag("slow")
  void aBatchOfRatingsStaysInTheCallersCache() {
    Dataset<Row> log =
        SparkSessions.local()
            .range(40)
            .selectExpr("int(id % 5) AS user", "int(id % 7) AS item", "float(id % 4) AS rating");
    Dataset<Row> cached =
        log.select("user", "item", "rating").toDF("user", "item", "rating").cache();
    try {
      new ALS().setRank(2).incremental(folder + "/model").update(log, 1);

      assertThat(cached.storageLevel().useMemory()).isTrue();
    } finally {
      cached.unpersist();
    }
  }
}
