package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.RunSummary;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.zip.GZIPInputStream;
import org.apache.commons.io.FileUtils;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Files written by release e6d4b57c still open. ORIGIN.txt says how each was made.
 *
 * <p>Expected values are from the release's uninterrupted runs, all with default steps. A resumed
 * trace must have a stored point, whose clock reading a new run could not reproduce, and a later
 * point of the original run. The final objective alone would prove little, because L-BFGS
 * refinement reaches the optimum from any start.
 */
@Timeout(300)
class ThirdReleaseIT {
  @TempDir Path folder;

  @BeforeEach
  void copyFixtures() throws IOException {
    FileUtils.copyDirectory(
        Path.of("src/test/resources/released/e6d4b57c").toFile(), folder.toFile());
  }

  @Test
  void reportKeepsEveryMeasurementOfRunsJson() throws IOException {
    try (InputStream in =
        new GZIPInputStream(Files.newInputStream(folder.resolve("runs.json.gz")))) {
      Files.copy(in, folder.resolve("runs.json"));
    }

    CommandLineRun report = CommandLineRun.of("report", path("runs.json"), "--out", path("out"));

    assertThat(report.status()).as(report.err()).isZero();
    assertThat(folder.resolve("out/report.html")).isNotEmptyFile();
    JsonNode released = CommandLineRun.runs(folder);
    JsonNode current = CommandLineRun.runs(folder.resolve("out"));
    // The verdict is derived from these on every write.
    for (String key : List.of("command", "environment", "problem", "data", "protocol", "runs")) {
      ReleasedFilesIT.assertPreserved(key, released.required(key), current.path(key));
    }
  }

  /** Only async runs are nondeterministic. */
  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "sync-raw, 0.098780203, 0.44838544716802325, 5, 0.43501381333863076, 1e-9",
    "sync-scaled, 0.029266975, 0.4176488762355494, 5, 0.4006805715828007, 1e-9",
    "async-raw, 1.02646928, 0.4444822476961315, 10, 0.4358, 0.02",
    "async-scaled, 0.958807201, 0.4018037066614883, 10, 0.4008, 0.02",
    "gossip-raw, 0.026755511, 0.44742755841528026, 10, 0.4357566171314316, 1e-9",
    "gossip-scaled, 0.00591427, 0.4026427477637359, 10, 0.4007610573755146, 1e-9"
  })
  void checkpointResumesWithDefaultSteps(
      String name,
      double storedSeconds,
      double storedObjective,
      double laterEpochs,
      double laterObjective,
      double tolerance)
      throws IOException {
    String mode = name.split("-")[0];
    boolean isRaw = name.endsWith("-raw");
    String[] arguments = {
      "train",
      "--mode",
      mode,
      "--workers",
      "2",
      "--resume",
      path(name),
      "--no-weights",
      "--out",
      path("out")
    };

    CommandLineRun train =
        isRaw
            ? CommandLineRun.of(arguments, "--data", path("raw.csv"), "--intercept")
            : CommandLineRun.of(arguments, "--data", path("scaled.libsvm"));

    assertThat(train.status()).as(train.err()).isZero();
    JsonNode run = CommandLineRun.run(folder.resolve("out"), mode);
    assertThat(run.at("/settings/resumed").asText()).isEqualTo("yes");
    assertThat(run.get("trace"))
        .anySatisfy(
            point -> {
              assertThat(point.get("seconds").asDouble()).isCloseTo(storedSeconds, within(1e-12));
              assertThat(point.get("objective").asDouble())
                  .isCloseTo(storedObjective, within(1e-9));
            })
        .anySatisfy(
            point -> {
              assertThat(point.get("epochs").asDouble()).isCloseTo(laterEpochs, within(0.1));
              assertThat(point.get("objective").asDouble())
                  .isCloseTo(laterObjective, within(tolerance));
            });
    assertThat(run.get("finalObjective").asDouble())
        .isCloseTo(isRaw ? 0.4350113196 : 0.4006132393, within(1e-6));
  }

  @Test
  @Tag("slow")
  void estimatorResumesOnSparseDataWithRareFeatures() {
    Dataset<Row> rows = SparkSessions.local().read().format("libsvm").load(path("sparse.libsvm"));

    LogisticRegressionModel model =
        new LogisticRegression()
            .setMode("gossip")
            .setNumWorkers(2)
            .setRegParam(0.01)
            .setResumeFrom(path("estimator-gossip"))
            .fit(rows);

    TrainingRun run = RunSummary.of(model.summary()).run();
    assertThat(run.settings()).containsEntry("resumed", "yes");
    assertThat(run.trace())
        .anySatisfy(
            point -> {
              assertThat(point.seconds()).isCloseTo(0.019803148, within(1e-12));
              assertThat(point.objective()).isCloseTo(0.3754755487223583, within(1e-9));
            })
        .filteredOn(point -> Math.abs(point.epochs() - 10) < 1e-9)
        .extracting(TracePoint::objective)
        .anySatisfy(
            objective -> assertThat(objective).isCloseTo(0.35645101644960653, within(1e-9)));
    assertThat(run.finalObjective()).isCloseTo(0.3555845993, within(1e-6));
    assertThat(model.intercept()).isCloseTo(-1.0438, within(0.01));
    assertThat(model.coefficients().apply(23)).as("a rare feature").isCloseTo(2.6124, within(0.01));
  }

  @Test
  @Tag("slow")
  void predictRepeatsTheReleasedPredictions() throws IOException {
    CommandLineRun predict =
        CommandLineRun.of(
            "predict",
            "--model",
            path("model"),
            "--data",
            path("raw.csv"),
            "--out",
            path("out.csv"));

    assertThat(predict.status()).as(predict.err()).isZero();
    List<String> expected = Files.readAllLines(folder.resolve("predictions.csv"));
    List<String> actual = Files.readAllLines(folder.resolve("out.csv"));
    assertThat(actual).hasSameSizeAs(expected).startsWith(expected.get(0));
    for (int i = 1; i < expected.size(); i++) {
      String line = expected.get(i);
      assertThat(actual.get(i)).startsWith(line.substring(0, line.lastIndexOf(',')));
      assertThat(probability(actual.get(i))).isCloseTo(probability(line), within(1e-12));
    }
  }

  @Test
  @Tag("slow")
  void servingPipelineLoadsInPlainSpark() throws IOException {
    Dataset<Row> rows = SparkSessions.local().read().option("header", true).csv(path("raw.csv"));

    List<Row> actual =
        PipelineModel.load(path("model/pipeline/sync"))
            .transform(rows)
            .select("prediction", "probability")
            .collectAsList();

    List<String> expected = Files.readAllLines(folder.resolve("predictions.csv"));
    assertThat(actual).hasSize(expected.size() - 1);
    for (int i = 0; i < actual.size(); i++) {
      String line = expected.get(i + 1);
      assertThat(actual.get(i).getString(0)).isEqualTo(line.split(",")[5]);
      assertThat(actual.get(i).<Vector>getAs(1).apply(1))
          .isCloseTo(probability(line), within(1e-12));
    }
  }

  private static double probability(String line) {
    return Double.parseDouble(line.substring(line.lastIndexOf(',') + 1));
  }

  private String path(String name) {
    return folder.resolve(name).toString();
  }
}
