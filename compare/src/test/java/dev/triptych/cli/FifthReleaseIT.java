package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.core.virtual.Calibration;
import dev.triptych.core.virtual.Calibration.Correction;
import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.Costs.Scatter;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.hadoop.fs.FileUtil;
import org.apache.spark.ml.Pipeline;
import org.apache.spark.ml.PipelineStage;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Files written by release 1a05cf10 still open. ORIGIN.txt says how each was made. */
@Timeout(300)
class FifthReleaseIT {
  private static final Path RELEASED = Path.of("src/test/resources/released/1a05cf10");

  @TempDir Path folder;

  @BeforeEach
  void unpackFiles() throws IOException {
    FileUtil.unZip(RELEASED.resolve("files.zip").toFile(), folder.toFile());
  }

  @ParameterizedTest
  @ValueSource(strings = {"comparison", "comparison-als"})
  void reportKeepsEveryMeasurementOfRunsJson(String name) throws IOException {
    run("report", path(name + "/runs.json"), "--out", path("out"));

    JsonNode released = CommandLineRun.runs(folder.resolve(name));
    JsonNode current = CommandLineRun.runs(folder.resolve("out"));
    for (String key : List.of("command", "environment", "problem", "data", "protocol", "runs")) {
      ReleasedFilesIT.assertPreserved(key, released.required(key), current.path(key));
    }
  }

  @Test
  void costsKeepTheirValues() {
    assertThat(CostsFile.read(folder.resolve("comparison/costs.yaml")).calibration())
        .isEqualTo(
            new Calibration(
                61,
                Map.of(
                    "async-replicas", new Correction(109, 7.63, 3.22e-4, 0),
                    "gossip-replicas", new Correction(33.2, 6.95, 3.4e-4, 4.63e-3),
                    "sync-all-reduce", new Correction(39.5, 1, 9.79e-3, 0),
                    "sync-tree", new Correction(39.5, 2.48, 9.79e-3, 0))));
    assertThat(CostsFile.read(folder.resolve("comparison-als/costs.yaml")))
        .isEqualTo(
            new Costs(
                new Costs.Compute(1.81e-7, 8.61e-9, Scatter.parse("constant")),
                new Costs.Software(3.25e-2, 5.38e-4, 3.96e-4, 7.89e-5, 4.01e-5, 2.41e-8),
                new Costs.Network(1e-4, 1.25e9, 1)));
  }

  /** The values are the original run's. A new run could not repeat its clock reading. */
  @ParameterizedTest
  @CsvSource({
    "sync, 8, 0.043614195, 0.458305826192626, 1e-8",
    "async, 200, 0.06763464, 0.42235721549167443, 0.005",
    "gossip, 8, 0.000815491, 0.4572868087637008, 1e-8"
  })
  @Tag("slow")
  void replicasResume(
      String mode, int epochs, double storedSeconds, double objective, double tolerance)
      throws IOException {
    run(
        "train --data synthetic:interactions,rows=1200,features=20 --problem fm --factors 2 --no-weights",
        "--mode=" + mode,
        "--epochs=" + epochs,
        "--resume=" + path("replicas-" + mode),
        "--out=" + path("out"));

    JsonNode run = CommandLineRun.run(folder.resolve("out"), mode);
    assertThat(run.get("trace").findValues("seconds"))
        .map(JsonNode::doubleValue)
        .contains(storedSeconds);
    assertThat(run.get("finalObjective").asDouble()).isCloseTo(objective, within(tolerance));
  }

  @ParameterizedTest
  @CsvSource({"films, films.json", "purchases, pairs.csv", "ratings, pairs.csv"})
  @Tag("slow")
  void predictRepeatsTheReleasedPredictions(String model, String data) throws IOException {
    run("predict", "--model", path(model), "--data", path(data), "--out", path("out.csv"));

    assertOutputMatches(folder, model + "-predicted.csv");
  }

  @Test
  @Tag("slow")
  void recommendRepeatsTheReleasedLists() throws IOException {
    run("recommend --top 2", "--model", path("purchases"), "--out", path("out.csv"));

    assertOutputMatches(folder, "purchases-recommended.csv");
  }

  @Test
  @Tag("slow")
  void estimatorsKeepTheirParams() {
    SparkSessions.local();

    PipelineStage[] stages = Pipeline.load(path("estimators")).getStages();

    assertThat(stages).hasSize(8);
    for (PipelineStage stage : stages) {
      assertThat(ReleasedFilesIT.values(stage, "mode", "numReplicas", "pinRows", "maxIter"))
          .containsExactly("async", 3, true, 7);
    }
  }

  /** Ignores the order of the rows, and rounding in the last column. */
  static void assertOutputMatches(Path folder, String released) throws IOException {
    List<String> actual = Files.readAllLines(folder.resolve("out.csv"));
    List<String> expected = Files.readAllLines(folder.resolve(released));
    assertThat(actual).startsWith(expected.get(0));
    assertThat(actual.stream().skip(1).sorted())
        .zipSatisfy(
            expected.stream().skip(1).sorted().toList(),
            (row, stored) -> {
              int last = stored.lastIndexOf(',') + 1;
              assertThat(row).startsWith(stored.substring(0, last));
              assertThat(Double.parseDouble(row.substring(last)))
                  .isCloseTo(Double.parseDouble(stored.substring(last)), within(1e-6));
            });
  }

  private static void run(String command, String... arguments) {
    CommandLineRun result = CommandLineRun.of(command.split(" "), arguments);
    assertThat(result.status()).as(result.err()).isZero();
  }

  private String path(String name) {
    return folder.resolve(name).toString();
  }
}
