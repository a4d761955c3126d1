package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.fasterxml.jackson.databind.JsonNode;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.hadoop.fs.FileUtil;
import org.apache.spark.ml.PipelineModel;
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

/** Files written by release 7e8c8597 still open. ORIGIN.txt says how each was made. */
@Tag("slow")
@Timeout(300)
class FourthReleaseIT {
  private static final Path RELEASED = Path.of("src/test/resources/released/7e8c8597");

  @TempDir Path folder;

  @BeforeEach
  void unpackModels() throws IOException {
    FileUtil.unZip(RELEASED.resolve("models.zip").toFile(), folder.toFile());
  }

  /** The losses are the original run's, which no other validation rows would give. */
  @Test
  void aValidatedRunResumesWithTheSameValidationRows() throws IOException {
    CommandLineRun train =
        CommandLineRun.of(
            "train --data synthetic:interactions,rows=1200,features=20 --problem fm --factors 2 --workers 2 --no-weights"
                .split(" "),
            "--resume",
            RELEASED.resolve("validated").toString(),
            "--out",
            path("out"));

    assertThat(train.status()).as(train.err()).isZero();
    JsonNode run = CommandLineRun.run(folder.resolve("out"), "sync");
    assertThat(run.at("/settings/resumed").asText()).isEqualTo("yes");
    assertThat(run.get("trace").findValues("validationLoss"))
        .anySatisfy(loss -> assertThat(loss.asDouble()).isCloseTo(0.4633279093, within(1e-8)))
        .last()
        .satisfies(loss -> assertThat(loss.asDouble()).isCloseTo(0.4541750444, within(1e-8)));
  }

  @ParameterizedTest
  @CsvSource({"tickets, tickets.csv", "nanos, nanos.parquet", "ratings, ratings.csv"})
  void predictRepeatsTheReleasedPredictions(String model, String data) throws IOException {
    CommandLineRun predict =
        CommandLineRun.of(
            "predict", "--model", path(model), "--data", path(data), "--out", path("out.csv"));

    assertThat(predict.status()).as(predict.err()).isZero();
    assertThat(lastColumn("out.csv"))
        .containsExactly(lastColumn(model + "-predicted.csv"), within(1e-6));
    assertThat(otherColumns("out.csv")).isEqualTo(otherColumns(model + "-predicted.csv"));
  }

  @Test
  void aPipelineWithTextAndDatesLoadsInPlainSpark() throws IOException {
    Dataset<Row> rows =
        SparkSessions.local().read().option("header", true).csv(path("tickets.csv"));

    List<Row> scored =
        PipelineModel.load(path("tickets/pipeline/sync")).transform(rows).collectAsList();

    double[] actual =
        scored.stream()
            .map(row -> row.<Vector>getAs("probability"))
            .mapToDouble(p -> p.apply(1))
            .toArray();
    assertThat(actual).containsExactly(lastColumn("tickets-predicted.csv"), within(1e-12));
  }

  private double[] lastColumn(String file) throws IOException {
    return Files.readAllLines(folder.resolve(file)).stream()
        .skip(1)
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(',') + 1)))
        .toArray();
  }

  private List<String> otherColumns(String file) throws IOException {
    return Files.readAllLines(folder.resolve(file)).stream()
        .map(line -> line.substring(0, line.lastIndexOf(',')))
        .toList();
  }

  private String path(String name) {
    return folder.resolve(name).toString();
  }
}
