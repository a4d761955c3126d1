package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Neither the spelling of a code nor a unit changes a prediction. */
@Timeout(240)
@Tag("slow")
class CodesAndUnitsIT {
  @TempDir Path folder;

  private CommandLineRun run(String command) {
    CommandLineRun run = CommandLineRun.of(command.replace("@", folder + "/").split(" "));
    assertThat(run.status()).as(run.err()).isZero();
    return run;
  }

  private void write(String header, int numRows, IntFunction<String> row) throws IOException {
    Files.write(
        folder.resolve("f.csv"),
        IntStream.range(-1, numRows).mapToObj(i -> i < 0 ? header : row.apply(i)).toList());
  }

  private Dataset<Row> read(String file) {
    return SparkSessions.local().read().option("header", true).csv(folder.resolve(file).toString());
  }

  private Dataset<Row> served(Dataset<Row> rows) {
    return PipelineModel.load(folder.resolve("model/pipeline/sync").toString()).transform(rows);
  }

  @ParameterizedTest
  @CsvSource({"001 002 003 004, 1000", "1.1 1.10 1.100 1.2, 1", "40000 7 62000 300, 1000000"})
  @Sampled(1)
  void classesFollowFromCodesAndUnixTimes(String classes, long perSecond) throws IOException {
    write(
        "label,section,at",
        240,
        i ->
            classes.split(" ")[i % 2 + 2 * (i / 2 % 2)]
                + (i % 2 == 0 ? ",1.1," : ",1.10,")
                + (1_700_000_000L + 43_200L * (i / 2)) * perSecond);
    run(
        "train --problem softmax --data @f.csv --categorical-columns section --unix-time-columns at --out @model");
    run("predict --model @model --data @f.csv --out @scores.csv");

    for (Dataset<Row> scored : List.of(read("scores.csv"), served(read("f.csv")))) {
      assertThat(scored.filter("string(prediction) = label").count()).isEqualTo(240);
    }
    assertThatThrownBy(
            () -> served(read("f.csv").withColumn("section", functions.lit(1.1))).first())
        .hasStackTraceContaining("column section: expected text");
  }

  @ParameterizedTest
  @CsvSource({"1e6, 1", "1e-3, 1", "1, 1e-5"})
  @Sampled(1)
  void theDefaultPoissonModelKeepsTheTotalOfEachZone(double exposureUnit, double labelUnit)
      throws IOException {
    Random random = new Random(1);
    write(
        "zone,label,distance",
        400,
        i ->
            "z"
                + i % 3
                + (i == 7
                    ? ",0,0"
                    : i == 8
                        ? ",0,"
                        : ","
                            + labelUnit * random.nextInt(2 << (i % 3))
                            + ","
                            + exposureUnit * random.nextDouble(1, 2)));
    assertThat(
            run("train --problem poisson --intercept --exposure-column distance --data @f.csv --out @model")
                .out())
        .containsPattern("Left out: +2 rows");

    assertThat(
            served(read("f.csv"))
                .groupBy("zone")
                .agg(functions.expr("sum(prediction) / sum(double(label))"))
                .collectAsList())
        .hasSize(3)
        .allSatisfy(zone -> assertThat(zone.getDouble(1)).isCloseTo(1, withinPercentage(1)));
  }

  @Test
  void basketsWithoutPreferencesGetAboutTheMostPopularItems() throws IOException {
    Random random = new Random(1);
    write("user,item", 6000, i -> i / 3 + "," + (int) Math.pow(60, random.nextDouble()));
    String[] found =
        run("train --problem mf --data @f.csv --no-weights --out @model")
            .out()
            .replaceFirst("(?s).*precision@10 (\\S+) \\(most popular (\\S+)\\).*", "$1 $2")
            .split(" ");
    assertThat(Double.parseDouble(found[0])).isGreaterThan(0.95 * Double.parseDouble(found[1]));
  }

  @Test
  void aCheckpointWhoseCodesWereIndicesResumesWithItsClasses() throws IOException {
    write("label,x", 60, i -> 10 * (i % 3) + "," + i % 7);
    String train =
        "train --problem softmax --classes 21 --data @f.csv --mode async --epochs 4 --no-weights";
    run(train + " --checkpoint-every 1epochs --checkpoint-dir @saved --out @first");
    assertThat(run(train + " --resume @saved --out @second").out()).contains("21 classes");
  }

  /** A prefix keeps the order of the IDs, on which the random start depends. */
  @Test
  @Tag("extended")
  void renamedIdsGetTheSamePredictions() throws IOException {
    List<List<Row>> predictions = new ArrayList<>();
    for (String prefix : List.of("1.", "x")) {
      Random random = new Random(1);
      write(
          "user,item,rating",
          600,
          i ->
              prefix
                  + (1 + i % 20)
                  + ","
                  + prefix
                  + (1 + i / 20)
                  + ","
                  + (i % 20 + i / 20 + random.nextInt(3)));
      run("train --problem mf --data @f.csv --out @" + prefix + "model");
      run("predict --data @f.csv --model @" + prefix + "model --out @" + prefix + "scores.csv");
      predictions.add(read(prefix + "scores.csv").select("prediction").collectAsList());
    }
    assertThat(predictions.get(0)).hasSize(600).isEqualTo(predictions.get(1));
    assertThat(predictions.get(0).get(0)).isNotEqualTo(predictions.get(0).get(9));
  }
}
