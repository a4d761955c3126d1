package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.testing.Sampled;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What {@code train} and {@code predict} make of files, labels and logs without options. */
@Tag("slow")
class FilesAndLabelsIT {
  @TempDir Path folder;

  private CommandLineRun run(String command) {
    return CommandLineRun.of(command.replace("@", folder + "/").split(" "));
  }

  private String succeed(String command) {
    CommandLineRun run = run(command);
    assertThat(run.status()).as(run.err()).isZero();
    return run.out();
  }

  private String refusal(String command) {
    CommandLineRun run = run(command);
    assertThat(run.status()).as(run.out()).isEqualTo(2);
    return run.err();
  }

  private void write(String name, String header, int numRows, IntFunction<String> row)
      throws IOException {
    write(name, StandardCharsets.UTF_8, header, numRows, row);
  }

  private void write(
      String name, Charset encoding, String header, int numRows, IntFunction<String> row)
      throws IOException {
    Files.createDirectories(folder.resolve(name).getParent());
    Files.write(
        folder.resolve(name),
        Stream.concat(Stream.of(header), IntStream.range(0, numRows).mapToObj(row)).toList(),
        encoding);
  }

  private List<String> column(String file, int index) throws IOException {
    return Files.readAllLines(folder.resolve(file)).stream()
        .skip(1)
        .map(line -> line.split(",", -1)[index])
        .toList();
  }

  private static double rmse(String output) {
    return Double.parseDouble(output.replaceFirst("(?s).*?rmse ([\\d.e-]+).*", "$1"));
  }

  @ParameterizedTest
  @ValueSource(strings = {";", " "})
  void partitionColumnsAreFeatures(String separator) throws IOException {
    List<String> zones = List.of("east", "a%2Fb c", "__HIVE_DEFAULT_PARTITION__");
    for (int k = 0; k < 3; k++) {
      int level = 100 * k;
      write(
          "zones/zone=" + zones.get(k) + "/part-0.csv",
          "size" + separator + "label",
          60,
          i -> i * 7 % 23 + separator + (level + 2 * (i * 7 % 23)));
    }
    write("new.csv", "zone,size,label", 2, i -> i == 0 ? "a/b c,5,110" : ",5,210");

    String out =
        succeed("train --problem linear --intercept --data @zones --test @new.csv --out @m");

    assertThat(out).contains("partitioned by zone");
    assertThat(rmse(out)).isLessThan(1);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"message,label|%s,%s", "label,message|%2$s,%1$s"})
  void aQuotedLineBreakWithSeparatorsAroundItIsValid(String header, String layout)
      throws IOException {
    String broken = header.startsWith("label") ? "\"won\nat 20,000\"" : "\"at 20,000\nwon\"";
    write("f.csv", header, 60, i -> layout.formatted(i == 9 ? broken : "w" + i % 4, i % 2));

    assertThat(succeed("train --explain --data @f.csv")).contains("60 examples");
  }

  @Test
  void aModelRemembersSeparatorAndEncodingUnlessAFileContradictsThem() throws IOException {
    Charset windows = Charset.forName("windows-1252");
    IntFunction<String> town = i -> i % 2 == 0 ? "Bad Tölz" : "Bad Ems";
    write("f.csv", windows, "town;label", 40, i -> town.apply(i) + ";" + i % 2);
    succeed("train --data @f.csv --encoding windows-1252 --out @m");
    write("one.csv", windows, "town", 4, town);
    write("bare.csv", "", 4, town);
    write("other.csv", "town\tid", 4, i -> town.apply(i) + "\t" + i);

    for (String name : List.of("one", "bare --header false", "other")) {
      String out = name.split(" ")[0] + "-scores.csv";
      succeed(
          "predict --model @m --out @" + out + " --data @" + name.replaceFirst("\\w+", "$0.csv"));
      assertThat(column(out, name.equals("other") ? 2 : 1)).containsExactly("0", "1", "0", "1");
    }
  }

  @Test
  void predictRefusesATableWithoutATextOrDateColumn() throws IOException {
    write(
        "f.csv",
        "note,day,side,label",
        60,
        i -> "own%d a%d b%d,2024-01-1%d,s%d,%d".formatted(i % 2, i, i, i % 9, i % 3, i % 2));
    write("new.csv", "body,side", 3, i -> "own1 a b,s1");
    succeed("train --data @f.csv --text-columns note --out @m");

    assertThat(refusal("predict --model @m --data @new.csv --out @p.csv"))
        .contains("note, day are missing");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ascending", "descending", "two series"})
  @Sampled(2)
  void aTableSortedByTimeHoldsOutItsLatestRows(String order) throws IOException {
    // Only the last fifth of the days is higher, which no earlier row can tell.
    IntFunction<String> row =
        day -> LocalDate.of(2024, 1, 1).plusDays(day) + "," + (day < 160 ? day % 2 : 50);
    write(
        "f.csv",
        "day,label",
        400,
        i ->
            row.apply(
                order.equals("ascending")
                    ? i / 2
                    : order.equals("descending") ? 199 - i / 2 : i % 200));
    String train =
        "train --problem linear --intercept --data @f.csv --holdout 0.2 --no-weights --out @";

    String out = succeed(train + "latest");

    assertThat(out).contains("the latest rows by column day", "80 rows held out");
    assertThat(rmse(out)).isBetween(49.0, 50.0);
    assertThat(rmse(succeed(train + "random --random-holdout"))).isLessThan(20);
  }

  @Test
  void unsortedDatesKeepTheRandomHoldout() throws IOException {
    Random random = new Random(1);
    write(
        "f.csv", "born,label", 200, i -> LocalDate.ofEpochDay(random.nextInt(9000)) + "," + i % 2);

    assertThat(succeed("train --explain --data @f.csv --holdout 0.2")).doesNotContain("latest");
  }

  @Test
  void aHeaderWithoutALabelIsRefused() throws IOException {
    write("f.csv", "order_id,size,price", 20, i -> (7000 + 3 * i) + "," + i % 7 + "," + i % 5);

    assertThat(refusal("train --problem linear --data @f.csv --out @m")).contains("--label-column");
  }

  @Test
  void naAmongWordsIsAClassOrAGapOnlyByOption() throws IOException {
    List<String> regions = List.of("", "NA", "EU", "APAC");
    write("f.csv", "office,label", 80, i -> "o" + i % 4 + "," + regions.get(i % 4));
    String train = "train --problem softmax --data @f.csv";

    assertThat(refusal(train + " --explain"))
        .contains("row 3", "--categorical-columns label", "--missing-values NA");
    assertThat(succeed(train + " --explain --missing-values NA"))
        .contains("40 examples", "2 classes");
    assertThat(succeed("train --explain --data @f.csv"))
        .contains("40 examples", "40 rows of")
        .containsOnlyOnce("Lambda:");
    assertThat(succeed(train + " --categorical-columns label --out @m"))
        .contains("60 examples", "3 classes", "20 rows of");
    assertThat(succeed("predict --model @m --data @f.csv --out @p.csv")).contains("accuracy 1");
    assertThat(column("p.csv", 2).get(1)).isEqualTo("NA");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "softmax|low Low low high high HIGH|2 classes: high, low",
        "softmax|café cafe\u0301 café tea|2 classes: café, tea",
        "softmax|Aa aa AA|3 classes: AA, Aa, aa",
        "softmax --categorical-columns label|low Low high|3 classes: Low, high, low",
        "softmax|7 007 8|3 classes: 007, 7, 8",
        "softmax|1 1.0 2|2 classes: 1, 2",
        "softmax|1 2 NA 5|3 classes: 1, 2, 5",
        "logistic|y y Y n n N|positive class \"y\", negative class \"n\"",
        "logistic|a A|positive class \"a\", negative class \"A\""
      })
  void spellingsOfAWordAreOneClass(String problem, String labels, String expected)
      throws IOException {
    String[] values = labels.split(" ");
    write("f.csv", "x,label", 60, i -> i % 7 + "," + values[i % values.length]);

    assertThat(succeed("train --explain --data @f.csv --problem " + problem)).contains(expected);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {"label,x|%d,%d.%d|softmax", "''|%d 1:%d|softmax", "''|%d 1:%d|mlp --layers 1,4,3"})
  @Sampled({1, 3})
  void onlyClassesThatOccurredArePredicted(String header, String layout, String problem)
      throws IOException {
    write("f", header, 90, i -> layout.formatted(1 + i % 3, i % 3 - 1, 10 + i));

    assertThat(succeed("train --data @f --out @m --problem " + problem))
        .contains("3 classes: 1, 2, 3");
    succeed("predict --model @m --data @f --out @p.csv");
    assertThat(Files.readAllLines(folder.resolve("p.csv")).subList(1, 91))
        .allMatch(line -> line.matches(".*,[123],[^,]+"));
    assertThat(refusal("train --explain --data @f --problem mlp --layers 1,4,4"))
        .contains("expected 3 as the last size");
  }

  @Test
  void libsvmClassesBeyondTheFirstMegabyteAreFound() throws IOException {
    String comment = " # " + "x".repeat(1000);
    write("f", "", 1500, i -> (i < 1400 ? 1 + i % 2 : 7) + " 1:" + i % 5 + comment);

    assertThat(succeed("train --explain --problem softmax --data @f"))
        .contains("3 classes: 1, 2, 7");
  }

  @ParameterizedTest
  @CsvSource({"'', --mode sync", "',stars', --lambda 0.1", "',stars', --init-scale 0.1"})
  @Sampled(3)
  void theSavedRecommenderKnowsTheHeldOutPairs(String third, String options) throws IOException {
    // A hundred users have a single pair each.
    write(
        "log.csv",
        "user,item" + third,
        700,
        i ->
            "u%d,p%d%s"
                .formatted(i < 600 ? i / 10 : i, i % 23, third.isEmpty() ? "" : "," + (1 + i % 5)));

    assertThat(succeed("train --problem mf --data @log.csv --out @m " + options))
        .contains("held out", "on the test set");
    assertThat(succeed("recommend --model @m --out @top.csv")).doesNotContain("Unknown");
  }

  @Test
  void usersThatDifferInLeadingZerosGetTheirOwnLists() throws IOException {
    write("log.csv", "user,item", 4, i -> List.of("7,a", "007,b", "8,a", "8,b").get(i));
    succeed("train --problem mf --data @log.csv --holdout 0 --out @m");

    succeed("recommend --model @m --users 007 --out @top.csv");

    assertThat(column("top.csv", 1)).containsExactly("a");

    write("stock.csv", "item", 1, i -> "b");
    succeed("recommend --model @m --users 7,007 --items @stock.csv --out @offered.csv");
    assertThat(column("offered.csv", 1)).containsExactly("b");
  }

  @Test
  void theThirdColumnOfALogIsRatingsCountsOrARefusal() throws IOException {
    String explain = "train --explain --problem mf --data @log.csv";
    IntFunction<String> stars = i -> i / 10 + "," + i % 23 + "," + (1 + i % 5);
    write("log.csv", "user,item,stars", 300, stars);
    assertThat(succeed(explain + " --lambda 0.2"))
        .contains("alternating")
        .doesNotContain("implicit");

    write("log.csv", "user,item,shop", 300, stars);
    assertThat(refusal(explain)).contains("shop", "--feedback");
    assertThat(succeed(explain + " --feedback explicit")).containsPattern("Label: +shop");
    assertThat(succeed(explain + " --feedback implicit")).contains("the rows of a user and item");

    write("log.csv", "", 300, i -> i / 10 + "," + i % 23 + "," + 900 / (1 + i * 7 % 300));
    assertThat(succeed(explain)).contains("the long tail of counts");
  }
}
