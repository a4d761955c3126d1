package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.ExperimentRunner;
import dev.triptych.testing.LoggedWarnings;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The command line on features and labels in raw units. Commit 7490f2df wrote the checkpoints in
 * {@code raw-checkpoints} with the options of {@link #train} and {@code --checkpoint-every
 * 6epochs}. It scaled the features of {@code mixed-units} and left those of {@code offsets} as they
 * are.
 */
@Timeout(120)
@Tag("slow")
class RawFeaturesIT {
  private static final Path FIXTURES =
      Path.of("src/test/resources/raw-checkpoints").toAbsolutePath();
  private static final Path MIXED_UNITS = FIXTURES.resolve("mixed-units.libsvm");

  @TempDir Path folder;
  private Path out;

  private JsonNode train(Path data, String mode, String... more) throws IOException {
    out = Files.createTempDirectory(folder, "out");
    List<String> args =
        new ArrayList<>(
            List.of(
                "train",
                "--data=" + data,
                "--problem=linear",
                "--intercept",
                "--workers=2",
                "--mode=" + mode,
                "--snapshots=4",
                "--master=local[4]",
                "--out=" + out));
    if (mode.equals("async")) {
      args.add("--consistency=bsp");
    }
    args.add("--scale=none");
    if (Arrays.stream(more).noneMatch(option -> option.startsWith("--lambda"))) {
      args.add("--lambda=1e-4");
    }
    CommandLineRun result = CommandLineRun.of(args.toArray(String[]::new), more);
    assertThat(result.status()).as(result.err()).isZero();
    JsonNode run = CommandLineRun.run(out, mode);
    assertThat(result.out().contains("passes of synchronous L-BFGS"))
        .as("says when another mode finished the run")
        .isEqualTo(!mode.equals("sync") && run.get("settings").has("refinement"));
    return run;
  }

  private static double objective(JsonNode run) {
    return run.get("finalObjective").asDouble();
  }

  /** Evaluates the last saved model on the raw rows, with MLlib alone. */
  private double savedObjective(Path data, String mode, double lambda) {
    SparkSession spark = SparkSessions.local();
    LinearRegressionModel model =
        LinearRegressionModel.load(out.resolve("weights/" + mode).toString());
    double meanSquare =
        spark
            .read()
            .format("libsvm")
            .option("numFeatures", model.numFeatures())
            .load(data.toString())
            .collectAsList()
            .stream()
            .mapToDouble(row -> Math.pow(model.predict(row.getAs(1)) - row.getDouble(0), 2))
            .average()
            .orElseThrow();
    return (meanSquare + lambda * Math.pow(Vectors.norm(model.coefficients(), 2), 2)) / 2;
  }

  /** The expected objectives are those at which the release ended without interruption. */
  @ParameterizedTest
  @CsvSource({
    "mixed-units,async,3074.9951955439155",
    "mixed-units,gossip,1670.2030186771287",
    "offsets,async,1940.4202531985688",
    "offsets,gossip,1235.889700433731"
  })
  void aReleasedCheckpointResumesInItsOwnVariables(String name, String mode, double expected)
      throws IOException {
    JsonNode run =
        train(
            FIXTURES.resolve(name + ".libsvm"),
            mode,
            "--epochs=10",
            "--no-weights",
            "--resume=" + FIXTURES.resolve(name + "-" + mode));

    assertThat(objective(run)).isCloseTo(expected, withinPercentage(1e-6));
  }

  @ParameterizedTest
  @ValueSource(strings = {"async", "gossip"})
  void aReleasedCheckpointLeadsToTheOptimalModelByDefault(String mode) throws IOException {
    double optimum = objective(train(MIXED_UNITS, "sync", "--no-weights"));
    train(MIXED_UNITS, mode, "--resume=" + FIXTURES.resolve("mixed-units-" + mode));

    assertThat(savedObjective(MIXED_UNITS, mode, 1e-4)).isCloseTo(optimum, withinPercentage(1e-4));
  }

  @Test
  void aStandardizedRunResumesToTheSameResult() throws IOException {
    Path saved = folder.resolve("checkpoints");
    JsonNode whole =
        train(
            MIXED_UNITS,
            "gossip",
            "--epochs=4",
            "--no-weights",
            "--checkpoint-dir=" + saved,
            "--checkpoint-every=3epochs");
    JsonNode resumed =
        train(MIXED_UNITS, "gossip", "--epochs=4", "--no-weights", "--resume=" + saved);

    assertThat(resumed.get("settings").get("conditioning").asText()).isEqualTo("standardized");
    assertThat(objective(resumed)).isEqualTo(objective(whole));
  }

  @Test
  void targetAndTestMetricAreInTheLabelsUnit() throws IOException {
    JsonNode run =
        train(MIXED_UNITS, "gossip", "--target=3000", "--no-weights", "--test=" + MIXED_UNITS);

    assertThat(objective(run)).isBetween(1000.0, 3000.0);
    assertThat(run.get("finalTestMetrics").get("rmse").asDouble())
        .isCloseTo(Math.sqrt(2 * objective(run)), withinPercentage(0.5));
  }

  /** Writes prices that depend on a category and on a year in the last column. */
  private Path wideTable(int width) throws IOException {
    Random random = new Random(1);
    List<String> lines = new ArrayList<>();
    for (int r = 0; r < 400; r++) {
      double age = random.nextGaussian();
      double price = 1e5 * (9 + age + r % 2 + 0.3 * random.nextGaussian());
      lines.add(price + " " + (100 + 7 * (r % 20)) + ":1 " + width + ":" + (2015 + 5 * age));
    }
    return Files.write(folder.resolve("wide.libsvm"), lines);
  }

  @Test
  void centeredWideDataKeepsSparseGradients() throws IOException {
    Path data = wideTable(20_000);
    double optimum = objective(train(data, "sync", "--lambda=0.05", "--no-weights"));
    JsonNode run = train(data, "async", "--lambda=0.05", "--epochs=10");

    assertThat(run.get("settings").get("gradients").asText()).isEqualTo("sparse");
    assertThat(objective(run))
        .isCloseTo(optimum, withinPercentage(1))
        .isCloseTo(savedObjective(data, "async", 0.05), withinPercentage(1e-6));
  }

  @ParameterizedTest
  @ValueSource(ints = {Experiment.MAX_COLLECTED - 1, Experiment.MAX_COLLECTED})
  @Sampled(2)
  void modelsSavedDenseAndSparseTakeRawFeatures(int width) throws IOException {
    Path data = wideTable(width);
    JsonNode run = train(data, "async", "--epochs=2");

    assertThat(savedObjective(data, "async", 1e-4))
        .isCloseTo(objective(run), withinPercentage(1e-6));
  }

  /** Each class has a word, and a row's other words and its year are noise. */
  @Test
  @Tag("extended")
  void aYearDoesNotStallAModelThatWouldStayOnTheServers() throws IOException {
    int numClasses = 64;
    int numWords = 64;
    int year = Experiment.MAX_COLLECTED / numClasses + numClasses + 1;
    Random random = new Random(1);
    List<String> lines = new ArrayList<>();
    for (int first = numClasses + 1; first < year; first += numWords) {
      int label = random.nextInt(numClasses);
      String words =
          IntStream.range(first, first + numWords)
              .mapToObj(j -> j + ":0.01")
              .collect(Collectors.joining(" "));
      lines.add(
          "%d %d:1 %s %d:%d".formatted(label, label + 1, words, year, 2000 + random.nextInt(20)));
    }
    Path data = Files.write(folder.resolve("topics.libsvm"), lines);
    out = folder.resolve("out");

    CommandLineRun result =
        CommandLineRun.of(
            "train",
            "--data=" + data,
            "--test=" + data,
            "--problem=softmax",
            "--intercept",
            "--scale=none",
            "--lambda=1e-4",
            "--mode=async",
            "--epochs=3",
            "--no-weights",
            "--master=local[2]",
            "--out=" + out);

    assertThat(result.status()).as(result.err()).isZero();
    assertThat(result.out()).contains("accuracy 1.000");
  }

  @Test
  void trainWarnsOfAShortRunAndCompareDoesNot() throws IOException {
    try (LoggedWarnings warnings = new LoggedWarnings(ExperimentRunner.class)) {
      CommandLineRun comparison =
          CommandLineRun.of(
              "compare",
              "--data=" + MIXED_UNITS,
              "--problem=linear",
              "--modes=async",
              "--workers=1",
              "--epochs=0.1",
              "--no-weights",
              "--out=" + folder.resolve("comparison"));
      assertThat(comparison.status()).isZero();
      assertThat(warnings.lines()).isEmpty();

      train(MIXED_UNITS, "async", "--epochs=0.1", "--no-weights");
      assertThat(warnings.lines())
          .singleElement()
          .asString()
          .contains("far from a stationary point", "increase --epochs");
    }
  }

  @Test
  void aMillionWorkersAreRefusedBeforeTheDataIsRead() {
    CommandLineRun result =
        CommandLineRun.of("simulate", "--data=missing.libsvm", "--workers=1000000");

    assertThat(result.status()).isEqualTo(2);
    assertThat(result.err()).hasLineCount(1).contains("--workers: expected at most 100000");
  }
}
