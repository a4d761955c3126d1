package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.spark.ml.PipelineModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** From a log of events or ratings to predictions and recommendations. */
class InteractionLogIT {
  private static final String FIXTURE = "src/test/resources/interactions-1";
  private static final long FIRST_USER = 9_007_199_254_740_993L;

  @TempDir Path folder;

  private CommandLineRun run(String command) {
    return CommandLineRun.of(command.replace("@", folder + "/").split(" "));
  }

  private CommandLineRun succeed(String command) {
    CommandLineRun run = run(command);
    assertThat(run.status()).as(run.err()).isZero();
    return run;
  }

  private List<String[]> read(String file) throws IOException {
    return Files.readAllLines(folder.resolve(file)).stream()
        .skip(1)
        .map(line -> line.split(",", -1))
        .toList();
  }

  /** Each of 300 users takes 20 of the 40 items that equal the user's number modulo 5. */
  private List<String> writeLog(String header, IntFunction<String> rest) throws IOException {
    Random random = new Random(1);
    List<String> lines = new ArrayList<>(List.of(header));
    for (int user = 0; user < 300; user++) {
      for (int k : random.ints(0, 40).distinct().limit(20).toArray()) {
        lines.add(
            (FIRST_USER + user)
                + ","
                + "%04d".formatted(5 * k + user % 5)
                + rest.apply(lines.size()));
      }
    }
    Files.write(folder.resolve("log.csv"), lines);
    return lines;
  }

  @Test
  @Tag("slow")
  void savedInteractionsOfTheFirstVersionGiveLists() throws IOException {
    CommandLineRun run =
        succeed("recommend --model " + FIXTURE + " --top 1 --users ann,nobody --out @top.csv");

    assertThat(run.out()).contains("1 user, given the most popular items");
    assertThat(read("top.csv"))
        .extracting(row -> row[0] + " " + row[1] + " " + row[3].isEmpty())
        .containsExactly("nobody tea true", "ann milk false");
  }

  @ParameterizedTest
  @Tag("slow")
  @ValueSource(strings = {"when,customer/1,ann/2,ann/3,17", "17/ann"})
  void usersComeFromATableOrAPlainList(String lines) throws IOException {
    Files.writeString(folder.resolve("users.txt"), lines.replace('/', '\n'));

    succeed("recommend --model " + FIXTURE + " --top 1 --data @users.txt --out @top.csv");

    assertThat(read("top.csv"))
        .extracting(row -> row[0] + " " + row[1])
        .containsExactly("17 tea", "ann milk");
  }

  @ParameterizedTest
  @Tag("slow")
  @ValueSource(strings = {"sync", "async", "gossip"})
  @Sampled(1)
  void purchasesGiveNewItemsOfTheUsersGroupWithTheFilesIds(String mode) throws IOException {
    List<String> log = writeLog("customer,product", row -> "");
    Files.writeString(folder.resolve("log.csv"), ",0001\n,0002\n", StandardOpenOption.APPEND);

    CommandLineRun train =
        succeed("train --problem mf --data @log.csv --out @model --mode " + mode);
    succeed("recommend --model @model --out @top.csv");

    Files.writeString(
        folder.resolve("today.csv"),
        "product,customer\n3,new\n0008,new\n13,new\n13,new\nother,lost\n");
    succeed("recommend --model @model --history @today.csv --top 5 --out @new.csv");

    assertThat(
            read("new.csv").stream()
                .filter(row -> row[0].equals("new"))
                .map(row -> Integer.parseInt(row[1])))
        .hasSize(5)
        .allMatch(item -> item % 5 == 3 && item > 13);
    assertThat(read("new.csv"))
        .filteredOn(row -> row[0].equals("lost") && row[3].isEmpty())
        .hasSize(5);
    assertThat(run("recommend --model " + FIXTURE + " --history @today.csv --out @old.csv").err())
        .contains("train it again");
    assertThat(train.out()).containsPattern("Left out: +2 rows");
    assertThat(train.out()).containsPattern("precision@10 0.1[5-8]\\d* \\(most popular 0.0[0-3]");
    List<String[]> lists = read("top.csv");
    assertThat(lists)
        .hasSize(3000)
        .extracting(row -> row[0] + "," + row[1])
        .doesNotHaveDuplicates()
        .doesNotContainAnyElementsOf(log)
        .allMatch(pair -> pair.matches("\\d{16},\\d{4}"));
    assertThat(
            lists.stream()
                .filter(
                    row ->
                        (Long.parseLong(row[0]) - FIRST_USER - Integer.parseInt(row[1])) % 5 == 0)
                .count())
        .isGreaterThan(2950);
  }

  @Test
  @Tag("extended")
  void countsAreImplicitFeedbackAndComparisonsRankByNdcg() throws IOException {
    writeLog("user,artist,plays", row -> "," + (1 + 100_000 / (1 + row * row % 9973)));
    String data = " --problem mf --data @log.csv --label-column plays";

    assertThat(succeed("train --explain" + data).out()).contains("log2(1 + n)");
    assertThat(run("train --feedback implicit --init-scale 0.1 --out @no" + data).err())
        .contains("--init-scale: not supported with implicit feedback");
    String verdict =
        succeed(
                "compare --feedback implicit --seeds 1 --no-control --no-weights --out @report"
                    + data)
            .out();

    assertThat(verdict)
        .contains("reached a held-out NDCG@10 of 0.", "(most popular: 0.0", "implicitPrefs=True")
        .doesNotContain("not reached");
  }

  @Test
  @Tag("slow")
  void repeatedEventsAddUp() throws IOException {
    List<String> log = writeLog("user,item", row -> "");
    Files.write(folder.resolve("log.csv"), log.subList(1, 2001), StandardOpenOption.APPEND);
    succeed("train --problem mf --data @log.csv --out @rows --no-weights");
    writeLog("user,item,n", row -> row <= 2000 ? ",2" : ",1");
    Files.writeString(
        folder.resolve("log.csv"),
        FIRST_USER + ",0001,1\n" + FIRST_USER + ",0001,-1\n",
        StandardOpenOption.APPEND);
    succeed(
        "train --problem mf --data @log.csv --label-column n --feedback implicit --out @sums --no-weights");

    String ndcg = "/finalTestMetrics/ndcgAt10";
    assertThat(CommandLineRun.run(folder.resolve("sums"), "sync").at(ndcg).asDouble())
        .isPositive()
        .isCloseTo(
            CommandLineRun.run(folder.resolve("rows"), "sync").at(ndcg).asDouble(), within(1e-9));
  }

  @Test
  @Tag("slow")
  void newUsersGetTheItemsBiasInTestsAndPredictions() throws IOException {
    IntFunction<String> rating =
        k -> "u%d,i%d,%s".formatted(k / 20, k % 20, 1 + k % 20 * 0.2 + (k / 20 % 3 - 1) * 0.1);
    Files.write(
        folder.resolve("old.csv"),
        Stream.concat(Stream.of("user,item,rating"), IntStream.range(0, 1800).mapToObj(rating))
            .toList());
    Files.write(
        folder.resolve("new.csv"),
        Stream.concat(
                Stream.of("user,item,rating", "u0,other,3"),
                IntStream.range(1700, 2400).mapToObj(rating))
            .toList());

    CommandLineRun train =
        succeed("train --problem mf --data @old.csv --test @new.csv --out @model");
    CommandLineRun predict = succeed("predict --model @model --data @new.csv --out @scores.csv");

    Files.write(
        folder.resolve("today.csv"),
        Stream.concat(Stream.of("user,item,rating"), IntStream.range(2380, 2399).mapToObj(rating))
            .toList());
    succeed("recommend --model @model --history @today.csv --out @top.csv");

    assertThat(read("top.csv"))
        .extracting(row -> row[0] + " " + row[1])
        .containsExactly("u119 i19");
    assertThat(Double.parseDouble(read("top.csv").get(0)[3])).isCloseTo(4.9, within(0.1));
    assertThat(train.out()).contains("1,800 examples");
    assertThat(predict.out()).contains("30 users in 600 rows, 1 item in 1 row");
    double rmse =
        Math.sqrt(
            read("scores.csv").stream()
                .mapToDouble(
                    row -> Math.pow(Double.parseDouble(row[2]) - Double.parseDouble(row[3]), 2))
                .average()
                .orElseThrow());
    assertThat(rmse)
        .isLessThan(0.15)
        .isCloseTo(
            CommandLineRun.run(folder.resolve("model"), "sync")
                .at("/finalTestMetrics/rmse")
                .asDouble(),
            within(1e-5));
  }

  @Test
  @Tag("slow")
  void plainSparkServesTagsAndFieldsAsPredictDoes() throws IOException {
    Files.write(
        folder.resolve("rows.json"),
        IntStream.range(0, 140)
            .mapToObj(
                i ->
                    "{\"a\": {\"b.c\": %d, \"tags\": [\"t%d\"]}, \"list\": \"g%d%s\", \"label\": %d}"
                        .formatted(
                            i % 4,
                            i % 3,
                            i % 7,
                            i % 2 == 0 ? "|h" + i % 5 : "",
                            i % 4 + i % 3 * (i % 3) + i % 7))
            .toList());

    succeed("train --problem linear --intercept --data @rows.json --out @model");
    succeed("predict --model @model --data @rows.json --out @scores");

    SparkSession spark = SparkSessions.local();
    Dataset<Row> scores = spark.read().parquet(folder + "/scores");
    assertThat(scores.columns()).containsExactly("a", "label", "list", "prediction");
    for (Dataset<Row> rows :
        List.of(
            scores,
            PipelineModel.load(folder + "/model/pipeline/sync")
                .transform(spark.read().json(folder + "/rows.json")))) {
      assertThat(rows.filter("abs(prediction - label) < 0.05").count()).isEqualTo(140);
    }
  }

  @Test
  void badRequestsGetOneLine() {
    Map.of(
            "recommend --model " + FIXTURE + " --top 0 --out @a.csv",
            "--top: expected at least 1",
            "recommend --model src/test/resources/input-schema-1 --out @a.csv",
            "has no interactions",
            "recommend --model " + FIXTURE + " --mode gossip --out @a.csv",
            "--mode: expected one of the saved models: sync",
            "train --feedback implicit",
            "--feedback: applies only to --problem mf",
            "train --holdout 0",
            "--holdout: expected a share between 0 and 1")
        .forEach(
            (command, message) -> {
              CommandLineRun run = run(command);
              assertThat(run.status()).as(command).isEqualTo(2);
              assertThat(run.err()).contains(message).hasLineCount(1);
            });
  }
}
