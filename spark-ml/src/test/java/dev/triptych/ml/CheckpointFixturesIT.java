package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.ml.classification.MultilayerPerceptronClassifier;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import org.apache.spark.ml.classification.FMClassificationModel;
import org.apache.spark.ml.classification.MultilayerPerceptronClassificationModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Stored checkpoints resume to the models that their own runs ended with. */
@Tag("drill")
class CheckpointFixturesIT {
  private static final Dataset<Row> DATA =
      SparkSessions.local2()
          .range(0, 1200, 1, 2)
          .selectExpr(
              "array(hash(id, 1) / 2e9, hash(id, 2) / 2e9, hash(id, 3) / 2e9) AS x",
              "int(id % 20) AS user",
              "int(id div 20) AS item",
              "double(abs(hash(id)) % 2 + id % 3) AS rating")
          .selectExpr("*", "double(x[0] * x[1] + hash(user, item) / 4e9 > 0) AS label")
          .withColumn(
              "features", org.apache.spark.ml.functions.array_to_vector(functions.col("x")));

  private static <E extends ModeParams<E>> E resuming(E estimator, String fixture) {
    return estimator
        .setNumWorkers(2)
        .setBatchSize(200)
        .setResumeFrom(
            Path.of("src/test/resources/checkpoints", fixture).toAbsolutePath().toString());
  }

  @ParameterizedTest
  @CsvSource({"gossip, 0.1424617566483442, 1e-9", "sync, 0.13791933928152628, 1e-3"})
  void aMachineWithoutSafeguardsKeepsItsPenaltyAndAllRows(
      String mode, double intercept, double tolerance) {
    FMClassificationModel model =
        resuming(new FMClassifier(), "e6d4b57c/fm-" + mode)
            .setSeed(1)
            .setMode(mode)
            .setFactorSize(2)
            .setRegParam(0.001)
            .fit(DATA);

    assertThat(RunSummary.of(model.summary()).run().settings()).containsEntry("resumed", "yes");
    assertThat(model.intercept()).isCloseTo(intercept, within(tolerance));
  }

  @Test
  void aMatrixFactorizationWithoutWeightDecayKeepsItsScale() {
    ALS als =
        resuming(new ALS(), "e6d4b57c/als-gossip")
            .setSeed(1)
            .setMode("gossip")
            .setRank(2)
            .setMaxIter(4);

    assertThat(
            als.fit(DATA)
                .transform(DATA.where("user = 1 AND item = 2"))
                .first()
                .<Float>getAs("prediction"))
        .isCloseTo(2.482794f, within(1e-5f));
  }

  @Test
  void itemFactorsResumeWithoutUserFactors() {
    ALS als =
        resuming(new ALS(), "item-factors-1").setSeed(1).setMode("gossip").setRank(2).setMaxIter(4);
    als.clear(als.batchSize());

    assertThat(
            als.fit(DATA)
                .transform(DATA.where("user = 1 AND item = 2"))
                .first()
                .<Float>getAs("prediction"))
        .isCloseTo(2.258955f, within(1e-5f));
    assertThatThrownBy(() -> als.setRegParam(1).fit(DATA)).hasMessageContaining("rating-loss");
  }

  @Test
  void aValidatedFitKeepsItsChecksAndItsBestWeights() {
    FMClassificationModel model =
        resuming(new FMClassifier(), "validation-1").setSeed(1).setFactorSize(2).fit(DATA);

    assertThat(model.intercept()).isCloseTo(0.15759146879929584, within(1e-12));
    assertThat(RunSummary.of(model.summary()).trace().where("validationLoss IS NOT NULL").count())
        .isEqualTo(14);
  }

  @Test
  void aNetworkResumesWithRmsProp() {
    MultilayerPerceptronClassificationModel model =
        resuming(new MultilayerPerceptronClassifier(), "rmsprop-1")
            .setLayers(new int[] {3, 4, 2})
            .setSeed(1)
            .setMode("gossip")
            .setEpochs(4)
            .fit(DATA);

    assertThat(RunSummary.of(model.summary()).run().settings()).containsEntry("resumed", "yes");
    assertThat(RunSummary.of(model.summary()).plan())
        .contains("averaged-rmsprop (as in the checkpoint)");
    assertThat(model.weights().apply(0)).isCloseTo(-0.20036772957340848, within(1e-6));
  }
}
