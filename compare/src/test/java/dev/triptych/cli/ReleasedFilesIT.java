package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.async.api.RunHandle;
import dev.triptych.async.api.WorkerClient;
import dev.triptych.async.client.RunLocation;
import dev.triptych.async.server.ParameterServer;
import dev.triptych.async.server.ServerSettings;
import dev.triptych.core.virtual.Costs;
import dev.triptych.core.virtual.Costs.Scatter;
import dev.triptych.ml.classification.LinearSVC;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.commons.io.FileUtils;
import org.apache.spark.SparkConf;
import org.apache.spark.ml.Pipeline;
import org.apache.spark.ml.param.Params;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Files written by release 7490f2df still open. ORIGIN.txt says how each was made. */
@Timeout(300)
class ReleasedFilesIT {
  @TempDir Path folder;

  @BeforeEach
  void copyFixtures() throws IOException {
    FileUtils.copyDirectory(
        Path.of("src/test/resources/released/7490f2df").toFile(), folder.toFile());
  }

  @Test
  void reportKeepsEveryMeasurementOfRunsJson() throws IOException {
    CommandLineRun report = CommandLineRun.of("report", path("runs.json"), "--out", path("out"));

    assertThat(report.status()).as(report.err()).isZero();
    assertThat(folder.resolve("out/report.html")).isNotEmptyFile();
    JsonNode released = CommandLineRun.runs(folder);
    JsonNode current = CommandLineRun.runs(folder.resolve("out"));
    // The verdict is derived from these on every write.
    for (String key : List.of("command", "environment", "problem", "data", "runs")) {
      assertPreserved(key, released.required(key), current.path(key));
    }
  }

  @Test
  void costsKeepEveryValue() {
    assertThat(CostsFile.read(folder.resolve("costs.yaml")))
        .isEqualTo(
            new Costs(
                new Costs.Compute(1.97e-7, 5.37e-9, Scatter.parse("constant")),
                new Costs.Software(3.59e-2, 1.55e-4, 8.23e-4, 4.11e-4, 3.58e-5, 1.6e-8),
                new Costs.Network(1e-4, 1.25e9, 1)));
  }

  /** Expected values are from the release's uninterrupted runs; only gossip is deterministic. */
  @ParameterizedTest
  @CsvSource({
    "async, libsvm, 0.093569334, 0.6937063348733566, 0.5028, 0.05",
    "async, csv, 0.081310798, 0.6791250989867598, 0.5149, 0.05",
    "gossip, libsvm, 0.090180637, 0.6687111598463373, 0.5011145067737278, 1e-9",
    "gossip, csv, 0.076734878, 0.6411572533737435, 0.5144103601457313, 1e-9"
  })
  @Tag("slow")
  void checkpointResumesWithDefaultTrainingSettings(
      String mode,
      String format,
      double earlySeconds,
      double earlyObjective,
      double finalObjective,
      double tolerance)
      throws IOException {
    String[] arguments = {
      "train",
      "--mode",
      mode,
      "--data",
      path("train." + format),
      "--resume",
      path(mode + "-" + format),
      "--epochs",
      "10",
      "--no-weights",
      "--out",
      path("out")
    };

    CommandLineRun train =
        format.equals("csv")
            ? CommandLineRun.of(arguments, "--intercept", "--scale", "standard")
            : CommandLineRun.of(arguments);

    assertThat(train.status()).as(train.err()).isZero();
    JsonNode run = CommandLineRun.run(folder.resolve("out"), mode);
    JsonNode trace = run.get("trace");
    // A run that started over could not reproduce the stored clock reading.
    assertThat(trace)
        .anySatisfy(
            point -> {
              assertThat(point.get("seconds").asDouble()).isEqualTo(earlySeconds);
              assertThat(point.get("objective").asDouble()).isCloseTo(earlyObjective, within(1e-9));
            });
    assertThat(trace.get(trace.size() - 1).get("epochs").asDouble()).isGreaterThanOrEqualTo(10);
    assertThat(run.get("finalObjective").asDouble()).isCloseTo(finalObjective, within(tolerance));
  }

  @Test
  void serverSnapshotKeepsWeightsClockAndOptimizerState() {
    SparkSessions.localContext();
    try (ParameterServer server =
        ParameterServer.start(
            new ServerSettings(new SparkConf(), "127.0.0.1", 0, 1L << 30, 2),
            folder.resolve("server"))) {
      assertThat(server.numShards()).isEqualTo(1);
      RunLocation run =
          new RunLocation(0xad098d226d839506L, 3, List.of(server.address()), null, null);
      try (WorkerClient worker = new RunHandle(run, 1, Duration.ofSeconds(60)).connect(0)) {
        assertThat(worker.pull()).containsExactly(new double[] {-0.5, 0.5, 0}, within(1e-9));
        assertThat(worker.clock()).isEqualTo(1);

        worker.push(new double[] {4, -3, 0});

        // AdaGrad divides by sqrt(3² + 4²) = 5, which needs the stored sum of squares.
        assertThat(worker.pull()).containsExactly(new double[] {-0.9, 0.8, 0}, within(1e-9));
      }
    }
  }

  @Test
  void estimatorKeepsItsParams() {
    SparkSessions.local();

    Params estimator = LogisticRegression.load(path("estimator"));

    assertThat(estimator).isExactlyInstanceOf(LogisticRegression.class);
    assertThat(values(estimator, "mode", "numWorkers", "epochs", "regParam"))
        .containsExactly("async", 2, 5.0, 0.01);
  }

  @Test
  void unfittedPipelineKeepsItsParamsAndFits() {
    Dataset<Row> rows =
        SparkSessions.local()
            .read()
            .option("header", true)
            .schema("label double, a double, b double, c double")
            .csv(path("train.csv"));

    Pipeline pipeline = Pipeline.load(path("pipeline"));

    Params estimator = pipeline.getStages()[1];
    assertThat(estimator).isExactlyInstanceOf(LinearSVC.class);
    assertThat(values(estimator, "mode", "topology", "numWorkers", "regParam"))
        .containsExactly("gossip", "ring", 3, 0.02);
    assertThat(pipeline.fit(rows).transform(rows).where("prediction = label").count())
        .isGreaterThan(85);
  }

  private String path(String name) {
    return folder.resolve(name).toString();
  }

  static List<Object> values(Params params, String... names) {
    return List.of(names).stream().map(name -> params.getOrDefault(params.getParam(name))).toList();
  }

  /** Allows new keys, but no changed or missing value. */
  static void assertPreserved(String path, JsonNode released, JsonNode current) {
    if (released.isObject()) {
      released
          .fieldNames()
          .forEachRemaining(
              key -> assertPreserved(path + "/" + key, released.get(key), current.path(key)));
    } else if (released.isArray()) {
      assertThat(current).as(path).hasSameSizeAs(released);
      for (int i = 0; i < released.size(); i++) {
        assertPreserved(path + "/" + i, released.get(i), current.get(i));
      }
    } else {
      assertThat(current).as(path).isEqualTo(released);
    }
  }
}
