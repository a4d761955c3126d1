package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.spark.table.InputSchema;
import dev.triptych.testing.JavaProcess;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.commons.lang3.StringUtils;
import org.apache.spark.SparkConf;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.evaluation.MulticlassClassificationEvaluator;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Saved models reproduce the report on raw rows. */
@Timeout(240)
class PredictIT {
  @TempDir Path folder;

  private final SplittableRandom random = new SplittableRandom(1);

  @Test
  @Tag("slow")
  void weightsTrainedWithScalingApplyToRawRows() throws IOException {
    String data =
        write(
            "rows.libsvm",
            "",
            i ->
                i % 2
                    + " 1:"
                    + (50 + 100 * (i % 2) + random.nextInt(200))
                    + " 2:"
                    + random.nextDouble(0.01));
    run("train --scale minmax --epochs 5", "--data", data, "--test", data, "--out", path("model"));
    Dataset<Row> raw = SparkSessions.local().read().format("libsvm").load(data);
    double logLoss =
        new MulticlassClassificationEvaluator()
            .setMetricName("logLoss")
            .evaluate(LogisticRegressionModel.load(path("model/weights/sync")).transform(raw));
    assertThat(logLoss)
        .isCloseTo(
            CommandLineRun.run(folder.resolve("model"), "sync")
                .at("/finalTestMetrics/logLoss")
                .asDouble(),
            within(1e-9));
  }

  @Test
  @Tag("slow")
  void anExposureMultipliesTheRateInTrainingTestingAndServing() throws IOException {
    // The counts are exactly years times 2, or times 6 for the young.
    String data =
        write(
            "claims.csv",
            "label,years,young",
            i -> (1 + i % 5) * (2 + 4 * (i % 2)) + "," + (1 + i % 5) + "," + i % 2);

    String trained =
        run(
            "train --problem poisson --intercept --lambda 0 --exposure-column years --scale standard",
            "--data",
            data,
            "--test",
            data,
            "--out",
            path("model"));
    String predicted =
        run("predict", "--model", path("model"), "--data", data, "--out", path("scores"));

    // A constant rate of 4 is off by 2 per year: its RMSE is 2 * sqrt(11).
    assertThat(List.of(trained, predicted))
        .allMatch(text -> text.contains("(constant 6.633)") && text.contains("(constant 3.139)"));
    assertThat(
            CommandLineRun.run(folder.resolve("model"), "sync")
                .at("/finalTestMetrics/rmse")
                .asDouble(1))
        .isLessThan(0.01);
    Dataset<Row> rows = SparkSessions.local().read().option("header", true).csv(data);
    for (Dataset<Row> scored :
        List.of(
            SparkSessions.local().read().parquet(path("scores")),
            PipelineModel.load(path("model/pipeline/sync")).transform(rows))) {
      assertThat(scored.selectExpr("max(abs(prediction - double(label)))").first().getDouble(0))
          .isLessThan(0.02);
    }
  }

  @Tag("slow")
  @ParameterizedTest
  @CsvSource({
    "softmax --scale standard --class-weights c0=2, c, 3, 1",
    "hinge --features 9, c, 2, 1",
    "fm --scale minmax, c, 2, 1",
    "poisson --scale 0.1, '', 3, 1",
    "linear, '', 3, 70"
  })
  @Sampled({1, 5})
  void predictReportsTheTestMetricsOfTraining(
      String problem, String prefix, int numLabels, int numNumeric) throws IOException {
    String data =
        write(
            "rows.csv",
            "label,color"
                + IntStream.range(0, numNumeric)
                    .mapToObj(j -> ",x" + j)
                    .collect(Collectors.joining()),
            i ->
                prefix
                    + i % numLabels
                    + ",k"
                    + random.nextInt(3)
                    + IntStream.range(0, numNumeric)
                        .mapToObj(
                            j ->
                                i % 17 == 0
                                    ? ",NA"
                                    : "," + (5 + i % numLabels + random.nextGaussian()))
                        .collect(Collectors.joining()));
    String trained =
        run(
            "train --intercept --epochs 8 --problem " + problem,
            "--data",
            data,
            "--test",
            data,
            "--out",
            path("model"));
    String metrics =
        StringUtils.substringBetween(
            run("predict", "--model", path("model"), "--data", data, "--out", path("scores")),
            "Metrics: ",
            "\n");
    assertThat(trained).contains("; " + metrics + " on the test set");
    assertThat(SparkSessions.local().read().parquet(path("scores")).count()).isEqualTo(120);
  }

  @Test
  @Tag("cluster")
  @Tag("extended")
  void plainSparkGivesTheSamePredictionsForAwkwardNamesAndCells() throws Exception {
    String header = "a.b `c`,${env:HOME},__THIS__,prediction,zip";
    String data =
        write(
            "rows.csv",
            header + ",label",
            i ->
                "%s,%s,%s,\"%d,%03d.5\",0%d,%s"
                    .formatted(
                        i % 9 == 0 ? "?" : i % 2 + random.nextGaussian(),
                        i % 3 == 0 ? "=1+1" : " it's",
                        i % 5 == 0 ? "True" : "False",
                        1 + i % 7,
                        i,
                        i % 7,
                        i % 2 == 0 ? "@no" : "${yes}"));
    String fresh =
        Files.writeString(
                folder.resolve("new.csv"),
                header + "\n?,=1+1,True,\"2,000.5\",03\n0.5, it's,False,,1.0\n-1,unseen,,7.5,99\n")
            .toString();
    run(
        "train --intercept --epochs 8 --categorical-columns zip",
        "--data",
        data,
        "--out",
        path("model"));
    assertThat(
            run("predict", "--model", path("model"), "--data", fresh, "--out", path("scores.csv")))
        .contains("zip (1 cell)")
        .doesNotContain("Metrics");
    List<String> scores = Files.readAllLines(folder.resolve("scores.csv"));
    assertThat(scores.get(0)).isEqualTo(header + ",triptych_prediction,probability");
    assertThat(scores.get(1)).startsWith("?,'=1+1,True,\"2,000.5\",03,");

    Path program =
        Files.writeString(
            folder.resolve("Score.java"),
            """
        class Score {
          public static void main(String[] args) {
            var spark = org.apache.spark.sql.SparkSession.builder().master("local").config("spark.ui.enabled", false).getOrCreate();
            var model = org.apache.spark.ml.PipelineModel.load(args[0]);
            for (boolean infer : new boolean[] {true, false}) {
              for (var row : model.transform(spark.read().option("header", true).option("inferSchema", infer).csv(args[1])).collectAsList()) {
                System.out.println("p=" + row.<org.apache.spark.ml.linalg.Vector>getAs("probability").apply(1));
              }
            }
            spark.stop();
          }
        }
        """);
    try (JavaProcess plain =
        JavaProcess.of("score", program.toString())
            .classPath(JavaProcess.sparkClassPath())
            .arguments(path("model/pipeline/sync"), fresh)
            .start()) {
      assertThat(plain.awaitExit(Duration.ofMinutes(3))).as(plain.output()).isZero();
      assertThat(plain.output().lines().filter(line -> line.startsWith("p=")))
          .containsExactlyElementsOf(
              Stream.of(1, 2, 3, 1, 2, 3)
                  .map(r -> "p=" + StringUtils.substringAfterLast(scores.get(r), ","))
                  .toList());
    }
  }

  @Test
  @Tag("slow")
  void ratingsMayHaveTextIdsAndUnknownUsersGetTheMean() throws IOException {
    String data =
        write(
            "ratings.csv",
            "user,item,rating",
            i -> "u" + i % 10 + "," + i / 10 + "," + (i % 2 == 0 ? 1 : 5));
    Files.writeString(folder.resolve("new.csv"), "item,user\n3,u1\n3,stranger\n3,u2\n");
    run("train --problem mf --factors 1 --epochs 20", "--data", data, "--out", path("model"));
    run(
        "predict",
        "--model",
        path("model"),
        "--data",
        path("new.csv"),
        "--out",
        path("scores.csv"));
    assertThat(
            Files.readAllLines(folder.resolve("scores.csv")).stream()
                .skip(1)
                .map(line -> Math.round(Double.parseDouble(line.split(",")[2]))))
        .containsExactly(5L, 3L, 1L);
  }

  @Test
  void opensTheFirstVersionOfTheInputSchema() {
    InputSchema schema =
        SavedPipeline.find(
                Location.of("--model", "src/test/resources/input-schema-1", new SparkConf()), null)
            .schema();
    assertThat(schema.classes()).containsExactly("no", "yes");
    assertThat(schema.features().get(0).categories()).containsExactly("basic", "plus", "premium");
    assertThat(schema.numFeatures()).isEqualTo(11);
  }

  @Test
  void anExistingFileIsNeverOverwritten() throws IOException {
    Path mine = Files.writeString(folder.resolve("scores.csv"), "mine");
    CommandLineRun run =
        CommandLineRun.of(
            "predict",
            "--model",
            "src/test/resources/input-schema-1",
            "--data",
            mine.toString(),
            "--out",
            mine.toString());
    assertThat(run.status()).isEqualTo(ExitStatus.BAD_INPUT);
    assertThat(run.err()).hasLineCount(1).contains("exists");
    assertThat(mine).hasContent("mine");
  }

  private String write(String name, String header, IntFunction<String> row) throws IOException {
    return Files.write(
            folder.resolve(name),
            Stream.concat(Stream.of(header), IntStream.range(0, 120).mapToObj(row)).toList())
        .toString();
  }

  private String path(String name) {
    return folder.resolve(name).toString();
  }

  private static String run(String command, String... paths) {
    CommandLineRun run = CommandLineRun.of(command.split(" "), paths);
    assertThat(run.status()).as(run.err()).isZero();
    return run.out();
  }
}
