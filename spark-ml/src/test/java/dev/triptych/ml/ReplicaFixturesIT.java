package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.classification.MultilayerPerceptronClassifier;
import dev.triptych.ml.feature.Word2Vec;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.spark.ml.Estimator;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Mid-run checkpoints of replicas and of ALS, written by release 1a05cf10, resume to the weights
 * that their runs ended with. Those runs started from initial models that these fits do not get, so
 * a fit that ignored the stored state would end elsewhere.
 */
@Tag("slow")
@Timeout(300)
class ReplicaFixturesIT {
  private static final Path RELEASED = Path.of("src/test/resources/checkpoints/1a05cf10");

  /**
   * Only async runs depend on timing. Their checkpoints have no optimizer state of the replicas.
   */
  @ParameterizedTest
  @CsvSource({
    "logistic, async, 0.04",
    "logistic, gossip, 1e-4",
    "fm, sync, 1e-4",
    "fm, async, 0.8",
    "fm, gossip, 1e-4",
    "mlp, sync, 1e-4",
    "mlp, async, 3",
    "mlp, gossip, 1e-4",
    "ratings, sync, 1e-4",
    "ratings, async, 0.6",
    "ratings, gossip, 1e-4",
    "implicit, sync, 1e-4",
    "implicit, async, 0.6",
    "implicit, gossip, 1e-4",
    "validated, sync, 1e-4",
    "validated, gossip, 1e-4"
  })
  void resumesToTheWeightsOfTheOriginalRun(String model, String mode, double tolerance)
      throws IOException {
    assertResumes(RELEASED, model, mode, tolerance);
  }

  @ParameterizedTest
  @CsvSource({"fm, sync, 1e-4", "fm, async, 0.8", "logistic, gossip, 1e-4"})
  void soDoReplicasWithMomentum(String model, String mode, double tolerance) throws IOException {
    assertResumes(RELEASED.resolveSibling("momentum-1"), model, mode, tolerance);
  }

  /** The rounding of float32 steps depends on the processor. */
  @ParameterizedTest
  @CsvSource({"sync, 0.02", "async, 0.2", "gossip, 0.02"})
  void soDoesWord2Vec(String mode, double tolerance) throws IOException {
    assertResumes(RELEASED.resolveSibling("skip-gram-1"), "words", mode, tolerance);
  }

  private static void assertResumes(Path folder, String model, String mode, double tolerance)
      throws IOException {
    Path fixture = folder.resolve(model + "-" + mode).toAbsolutePath();
    double[] expected =
        Files.readAllLines(fixture.resolve("weights.txt")).stream()
            .mapToDouble(Double::parseDouble)
            .toArray();
    ModeParams<?> estimator = estimator(model, mode);
    estimator.setResumeFrom(fixture.toString());

    TrainingRun run = RunSummary.of(((Estimator<?>) estimator).fit(rows(model))).run();

    assertThat(run.collectedWeights()).containsExactly(expected, within(tolerance));
    assertThat(run.settings()).containsEntry("resumed", "yes");
  }

  /** Async runs are longer, because they write at most ten checkpoints per second. */
  private static ModeParams<?> estimator(String model, String mode) {
    boolean isAsync = mode.equals("async");
    int epochs = isAsync ? 40 : 8;
    return switch (model) {
      case "logistic" -> {
        LogisticRegression logistic =
            new LogisticRegression().setSeed(1).setMode(mode).setRegParam(0.001).setEpochs(epochs);
        // At the default step size, any start would end within the tolerance of async.
        yield isAsync ? logistic.setStepSize(0.001) : logistic;
      }
      case "fm" -> new FMClassifier().setSeed(1).setMode(mode).setFactorSize(2).setEpochs(epochs);
      case "validated" -> new FMClassifier().setSeed(1).setMode(mode).setFactorSize(2);
      case "mlp" ->
          new MultilayerPerceptronClassifier()
              .setSeed(1)
              .setMode(mode)
              .setLayers(new int[] {40, 3, 2})
              .setEpochs(4);
      case "words" -> {
        Word2Vec words =
            new Word2Vec().setSeed(1).setMode(mode).setInputCol("words").setVectorSize(2);
        // With long steps, timing would decide how async rotates the vectors.
        yield isAsync ? words.setEpochs(100).setStepSize(2e-4) : words.setEpochs(epochs);
      }
      case "ratings", "implicit" -> {
        ALS als = new ALS().setSeed(1).setMode(mode).setRank(2).setRegParam(0.05);
        als.setImplicitPrefs(model.equals("implicit"));
        yield mode.equals("sync") ? als.setMaxIter(4) : als.setEpochs(5 * epochs);
      }
      default -> throw new IllegalArgumentException(model);
    };
  }

  private static Dataset<Row> rows(String model) {
    return switch (model) {
      case "ratings", "implicit" -> LearnerFixturesIT.ratings(0, 400);
      case "words" ->
          SparkSessions.local()
              .range(0, 600, 1, 1)
              .selectExpr(
                  "transform(sequence(1, 6), k -> concat(pmod(hash(id, k), 5), id % 3)) AS words");
      // Large enough for replicas of two cores.
      case "mlp" ->
          SparkSessions.local()
              .range(0, 100_000, 1, 1)
              .selectExpr("id", "transform(sequence(1, 40), j -> hash(id, j) / 2e9) AS x")
              .selectExpr("x", "double(x[0] * x[1] + x[2] + hash(id) / 4e9 > 0) AS label")
              .withColumn(
                  "features", org.apache.spark.ml.functions.array_to_vector(functions.col("x")))
              .drop("x")
              .localCheckpoint();
      default -> Clicks.of(4000, 12, 1, (user, item) -> Math.sin(user) * (1 + 3 * Math.cos(item)));
    };
  }
}
