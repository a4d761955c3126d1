package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.regression.EmbeddingRegressionModel;
import dev.triptych.ml.regression.EmbeddingRegressor;
import dev.triptych.testing.Breakpoint;
import dev.triptych.testing.ExecutorProcesses;
import dev.triptych.testing.JavaProcess;
import dev.triptych.testing.SharedCluster;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Models on IDs that are too large for the driver. */
@Timeout(600)
@Tag("cluster")
class EmbeddingsClusterIT {
  private final SparkSession spark = SharedCluster.session();

  @TempDir Path folder;

  private Dataset<Row> log(long numRows) {
    return log(spark, numRows);
  }

  /** Each event is an ID of its own. The label has a deviation of 200. */
  private static Dataset<Row> log(SparkSession spark, long numRows) {
    return spark
        .range(0, numRows, 1, 4)
        .selectExpr("string(id) AS event", "pmod(hash(id), 7) AS ad", "100 * ad AS label");
  }

  private static EmbeddingRegressor regressor(int factors) {
    return new EmbeddingRegressor().setIdCols("event", "ad").setMinCount(1).setFactorSize(factors);
  }

  private double error(EmbeddingRegressionModel model) {
    return model
        .transform(log(500))
        .selectExpr("sqrt(avg(pow(prediction - label, 2)))")
        .head()
        .getDouble(0);
  }

  @Test
  void theExecutorsTrainSaveLoadAndScoreALargeModel() throws Exception {
    EmbeddingRegressionModel model = regressor(220).setMaxIter(2).fit(log(20_000));
    model.save(folder + "/model");

    TrainingRun run = RunSummary.of(model).run();
    assertThat(run.weights()).isNull();
    assertThat(run.settings()).containsEntry("deployment", "executors");
    assertThat(error(EmbeddingRegressionModel.load(folder + "/model"))).isLessThan(40);
  }

  @Test
  @Tag("extended")
  void aLargeModelFromTheDriverScoresOnTheExecutors() {
    assertThat(error(regressor(220).setMode("sync").setMaxIter(2).fit(log(20_000)))).isLessThan(40);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("extended")
  void aFitSurvivesTheLossOfOneServerOrOfAll(boolean ofAll) {
    EmbeddingRegressionModel model;
    try (var unused =
        Breakpoint.atValidation(
            1, ofAll ? ExecutorProcesses::killAll : ExecutorProcesses::killFirst)) {
      model = regressor(220).setMaxIter(2).fit(log(20_000));
    }

    assertThat(error(model)).isLessThan(40);
  }

  private static EmbeddingRegressor checkpointing(String directory) {
    return regressor(220)
        .setMaxIter(3)
        .setCheckpointDir(directory)
        .setResumeFrom(directory)
        .setCheckpointSeconds(0.001);
  }

  /** A driver that is killed at its first checkpoint. */
  public static void main(String[] arguments) {
    try (var unused = Breakpoint.atCheckpoint(1, () -> Runtime.getRuntime().halt(137))) {
      checkpointing(arguments[0]).fit(log(SparkSessions.local(), 20_000));
    }
  }

  @Test
  @Tag("extended")
  void aFitResumesAfterItsDriverWasKilled() throws Exception {
    try (JavaProcess driver =
        JavaProcess.of("driver", getClass().getName()).arguments(folder.toString()).start()) {
      assertThat(driver.awaitExit(Duration.ofSeconds(200))).as(driver.output()).isEqualTo(137);
    }

    EmbeddingRegressionModel model = checkpointing(folder.toString()).fit(log(20_000));

    assertThat(RunSummary.of(model).run().settings()).containsEntry("resumed", "yes");
    assertThat(error(model)).isLessThan(40);
  }

  @Test
  @Tag("extended")
  void aLearnerUpdatesAndRollsBackItsTableOnTheExecutors() {
    IncrementalLearner<EmbeddingRegressionModel> learner =
        regressor(2).incremental(folder.toString());
    learner.update(log(2000), 1);
    learner.update(log(4000).selectExpr("event", "ad", "-label AS label"), 2);
    assertThat(error(learner.model())).isGreaterThan(200);

    learner.rollback(1);
    learner.update(log(3000), 2);

    assertThat(learner.model().embeddings().where("NOT shared").count()).isEqualTo(3007);
    assertThat(error(learner.model())).isLessThan(40);
  }

  @Test
  void modesThatCopyTheModelRefuseItWithTheSizes() {
    assertThatThrownBy(() -> regressor(200_000).setMode("sync").fit(log(2000)))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageMatching(
            "mode sync keeps all 401,802,010 weights in every process, and needs .* MB on each executor, but has .*; use mode async.*");
  }
}
