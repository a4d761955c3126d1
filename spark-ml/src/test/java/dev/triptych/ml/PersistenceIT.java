package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.testing.JavaProcess;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.time.Duration;
import org.apache.commons.io.FileUtils;
import org.apache.commons.lang3.SerializationUtils;
import org.apache.spark.ml.Pipeline;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.PipelineStage;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.feature.SQLTransformer;
import org.apache.spark.ml.feature.StandardScaler;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.tuning.CrossValidatorModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class PersistenceIT {
  @TempDir Path folder;

  @Test
  void aPipelineIsSavedAndLoadedBeforeItIsFitted() throws Exception {
    SparkSessions.local();
    String path = folder.resolve("pipeline").toString();
    pipeline().save(path);
    PipelineStage last = Pipeline.load(path).getStages()[1];
    assertThat(last).isInstanceOf(LogisticRegression.class);
    assertThat(((LogisticRegression) last).getMode()).isEqualTo("async");
    assertThat(((LogisticRegression) last).getRegParam()).isEqualTo(0.01);
  }

  @Test
  void aSavedEstimatorHoldsNoPassword() throws Exception {
    SparkSessions.local();
    String url = "nofs://user:s3cret@host/checkpoints";
    LogisticRegression estimator =
        new LogisticRegression().setCheckpointDir(url).setResumeFrom("in");
    Path saved = folder.resolve("estimator");

    estimator.save(saved.toString());

    assertThat(FileUtils.listFiles(saved.toFile(), null, true))
        .isNotEmpty()
        .allSatisfy(file -> assertThat(file).content().doesNotContain("s3cret"));
    assertThat(estimator.getCheckpointDir()).isEqualTo(url);
    LogisticRegression loaded = LogisticRegression.load(saved.toString());
    assertThat(loaded.getResumeFrom()).isEqualTo("in");
    assertThatThrownBy(() -> loaded.fit(Frames.classes(100, 2, 4)))
        .hasMessageStartingWith("checkpointDir: the estimator was saved without the password");
  }

  @Test
  void plannedValuesAreNoDefaultsButMllibsGettersWork() {
    SparkSessions.local();
    ALS als = SerializationUtils.clone(new ALS().copy(ParamMap.empty()));
    LogisticRegression released =
        LogisticRegression.load("src/test/resources/validators-1/estimator/estimator");

    assertThat(als.getRegParam()).isEqualTo(0.1);
    assertThat(als.getMaxIter()).isEqualTo(10);
    assertThat(als.extractParamMap().toString())
        .contains("rank: 10")
        .doesNotContain("regParam", "maxIter", "epochs", "topology", "gossipAlgorithm");
    assertThat(released.getTol()).isEqualTo(1e-6);
    assertThat(released.extractParamMap().toString())
        .contains("fitIntercept: true")
        .doesNotContain("maxIter", "tol:", "epochs", "topology", "gossipAlgorithm");
  }

  @Test
  void aValidatedPipelineHasTheRunOfItsModel() {
    PipelineModel fitted = pipeline().fit(Frames.classes(100, 2, 4));
    Transformer[] stages = {fitted, new SQLTransformer()};
    CrossValidatorModel validated =
        new CrossValidatorModel("cv", new PipelineModel("outer", stages), new double[] {1});

    assertThat(RunSummary.of(validated).plan())
        .startsWith("Mode:        async")
        .isEqualTo(RunSummary.of(fitted.stages()[1]).plan());
  }

  @Test
  @Tag("cluster")
  @Tag("extended")
  void aModelTrainedHereIsScoredByAJvmThatHasOnlySpark() throws Exception {
    Dataset<Row> data = Frames.classes(300, 2, 4);
    PipelineModel model = pipeline().fit(data);
    String saved = folder.resolve("model").toString();
    String rows = folder.resolve("rows").toString();
    model.write().save(saved);
    data.write().parquet(rows);
    double expected =
        model.transform(data).selectExpr("sum(prediction * (1 + label))").first().getDouble(0);
    assertThat(expected).as("sum over predictions").isPositive();
    String spark = JavaProcess.sparkClassPath();
    assertThat(spark).contains("spark-mllib").doesNotContain("triptych-");
    Path program = Path.of("src", "test", "resources", "ScoreWithSparkOnly.java").toAbsolutePath();
    try (JavaProcess process =
        JavaProcess.of("score", program.toString())
            .classPath(spark)
            .arguments(saved, rows)
            .start()) {
      int status = process.awaitExit(Duration.ofMinutes(5));
      assertThat(status).as(process.output()).isZero();
      assertThat(process.output()).contains("sum=" + expected + "\n");
    }
  }

  private static Pipeline pipeline() {
    return new Pipeline()
        .setStages(
            new PipelineStage[] {
              new StandardScaler().setInputCol("features").setOutputCol("scaled"),
              new LogisticRegression()
                  .setFeaturesCol("scaled")
                  .setRegParam(0.01)
                  .setMode("async")
                  .setNumWorkers(2)
                  .setEpochs(5)
            });
  }
}
