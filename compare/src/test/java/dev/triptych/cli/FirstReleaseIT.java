package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.async.api.RunHandle;
import dev.triptych.async.api.WorkerClient;
import dev.triptych.async.client.RunLocation;
import dev.triptych.async.server.ParameterServer;
import dev.triptych.async.server.ServerSettings;
import dev.triptych.ml.classification.LinearSVC;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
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

/** The files of release 35fa6eb3 still open. ORIGIN.txt says how each was made. */
@Timeout(300)
@Tag("slow")
class FirstReleaseIT {
  @TempDir Path folder;

  @BeforeEach
  void copyFixtures() throws IOException {
    FileUtils.copyDirectory(
        Path.of("src/test/resources/released/35fa6eb3").toFile(), folder.toFile());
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
      ReleasedFilesIT.assertPreserved(key, released.required(key), current.path(key));
    }
  }

  /** Expected values are from the release's uninterrupted runs. */
  @ParameterizedTest
  @CsvSource({
    "async-bsp, 0.153569503, 0.5795002712374114, 1e-12, train.csv --intercept --scale standard --workers 2 --shards 2 --consistency bsp --optimizer nesterov --batch 32",
    "gossip-libsvm, 0.014098522, 0.5124856578415827, 1e-12, train.libsvm"
  })
  void checkpointResumesWithTheOriginalCommand(
      String name, double earlySeconds, double objective, double tolerance, String options)
      throws IOException {
    JsonNode run = resume(name, options);

    // A run that started over could not reproduce the stored clock reading.
    assertThat(run.get("trace").findValues("seconds"))
        .extracting(JsonNode::asDouble)
        .contains(earlySeconds);
    assertThat(run.get("finalObjective").asDouble()).isCloseTo(objective, within(tolerance));
  }

  /** The delay keeps one asynchronous worker from taking all 20 remaining steps on its own rows. */
  @ParameterizedTest
  @CsvSource({
    "async-libsvm, 0.280270612, 0.5020462739679594, 0.05, train.libsvm --compute-delay 50ms",
    "async-dc-asgd, 0.155229501, 0.6185478629095901, 1e-12, train.libsvm --workers 1 --consistency ssp --staleness 1 --delay-rule dc-asgd --optimizer adam",
    "gossip-softmax, 0.017655873, 0.6767386654182003, 1e-7, train.csv --problem softmax --classes 3 --intercept --scale minmax --workers 2 --batch 32 --gossip-algorithm gradient-tracking --wire float32 --optimizer sgd",
    "gossip-extra, 0.014315288, 0.8792783127781835, 1e-12, train.libsvm --problem hinge --workers 3 --gossip-algorithm extra --class-weights balanced --optimizer sgd"
  })
  void checkpointsOfOtherModelsAndAlgorithmsResume(
      String name, double earlySeconds, double objective, double tolerance, String options)
      throws IOException {
    checkpointResumesWithTheOriginalCommand(name, earlySeconds, objective, tolerance, options);
  }

  /** No plan trains ratings without safeguards, so the optimizer restarts. */
  @Test
  void aMatrixFactorizationContinuesFromItsWeights() throws IOException {
    JsonNode run = resume("gossip-mf", "ratings.csv --problem mf --factors 2 --workers 2");
    assertThat(run.at("/trace/0/epochs").asDouble()).isEqualTo(4);
    assertThat(run.at("/trace/0/objective").asDouble()).isCloseTo(1.214385756425849, within(1e-9));
    assertThat(run.get("finalObjective").asDouble()).isLessThan(0.71);
  }

  @Test
  void anUnsetGossipAlgorithmFollowsTheCheckpoint() throws IOException {
    String options = "train.libsvm --problem hinge --class-weights balanced --optimizer sgd";

    assertThat(resume("gossip-extra", options).get("finalObjective").asDouble())
        .isCloseTo(0.8792783127781835, within(1e-12));
  }

  @Test
  void migratedRunResumesFromItsNextCheckpoint() throws IOException {
    JsonNode first =
        resume(
            "gossip-libsvm",
            "train.libsvm",
            "--checkpoint-every",
            "4epochs",
            "--checkpoint-dir",
            path("gossip-next"));

    assertThat(resume("gossip-next", "train.libsvm").get("finalObjective").asDouble())
        .isCloseTo(first.get("finalObjective").asDouble(), within(1e-12));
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
          new RunLocation(0x3b19ab7877f23463L, 3, List.of(server.address()), null, null);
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
    assertThat(ReleasedFilesIT.values(estimator, "mode", "numWorkers", "epochs", "regParam"))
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
    assertThat(ReleasedFilesIT.values(estimator, "mode", "topology", "numWorkers", "regParam"))
        .containsExactly("gossip", "ring", 3, 0.02);
    assertThat(pipeline.fit(rows).transform(rows).where("prediction = label").count())
        .isGreaterThan(85);
  }

  private String path(String name) {
    return folder.resolve(name).toString();
  }

  /** The options begin with the data file. An explicit --epochs rules out a final L-BFGS phase. */
  private JsonNode resume(String name, String options, String... more) throws IOException {
    String mode = name.split("-")[0];
    List<String> words = new ArrayList<>(List.of(("train --data " + options).split(" ")));
    words.set(2, path(words.get(2)));
    words.addAll(
        List.of(
            "--mode",
            mode,
            "--epochs",
            "10",
            "--resume",
            path(name),
            "--no-weights",
            "--out",
            path("out-" + name)));
    CommandLineRun train = CommandLineRun.of(words.toArray(String[]::new), more);
    assertThat(train.status()).as(train.err()).isZero();
    return CommandLineRun.run(folder.resolve("out-" + name), mode);
  }
}
