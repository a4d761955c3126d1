package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.commons.lang3.StringUtils;
import org.apache.hadoop.fs.FileUtil;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Release e6d4b57c spelled numeric categories differently with and without ANSI mode. Its pipelines
 * predict correctly in either mode. ORIGIN.txt says how they were made.
 */
@Tag("slow")
@Timeout(240)
class EarlierPipelinesIT {
  @TempDir Path folder;

  @BeforeEach
  void unpackFixtures() throws IOException {
    FileUtil.unZip(
        new File("src/test/resources/released/e6d4b57c-ansi/pipelines.zip"), folder.toFile());
  }

  /** The expected values are the release's own, in the mode of the training. */
  @ParameterizedTest
  @CsvSource({"ansi-true, false", "ansi-false, true", "ansi-false, false"})
  void smallNumbersKeepTheirWeights(String model, boolean isAnsi) throws IOException {
    List<String> actual = predict(model, "rows.parquet", isAnsi);

    List<String> expected = Files.readAllLines(folder.resolve(model + ".csv"));
    assertThat(actual).hasSameSizeAs(expected);
    for (int i = 1; i < expected.size(); i++) {
      assertThat(last(actual.get(i))).isCloseTo(last(expected.get(i)), within(1e-12));
    }
    assertThat(actual.get(1)).startsWith("0,0.0,0.0000000000,0.0,");
  }

  /** The expected ratings are the products of the stored factors. The release predicted 3. */
  @Test
  void theUserAndItemZeroAreKnown() throws IOException {
    List<String> rows = predict("ratings", "ratings.parquet", false);

    assertThat(
            rows.stream()
                .filter(row -> row.startsWith("0.0,"))
                .mapToDouble(EarlierPipelinesIT::last)
                .toArray())
        .containsExactly(new double[] {4.99984, 4.99964, 1.00065, 1.00089}, within(1e-4));
  }

  /** Both spellings of some of these unseen values share their features with other values. */
  @Test
  void aHashCollisionIsReported() throws IOException {
    Files.writeString(
        folder.resolve("small.csv"),
        IntStream.range(1, 1000)
            .mapToObj(k -> "2,1,0.000000" + k + "\n")
            .collect(Collectors.joining("", "code,grade,site\n", "")));

    assertThat(run("ansi-false", "small.csv", true).err())
        .contains("column site: if this model was trained", "train it again");
  }

  private List<String> predict(String model, String data, boolean isAnsi) throws IOException {
    CommandLineRun run = run(model, data, isAnsi);
    assertThat(run.out() + run.err()).doesNotContain("Unseen", "ANSI");
    return Files.readAllLines(folder.resolve("out.csv"));
  }

  private CommandLineRun run(String model, String data, boolean isAnsi) {
    CommandLineRun run =
        CommandLineRun.of(
            "predict",
            "--model=" + folder.resolve(model),
            "--data=" + folder.resolve(data),
            "--out=" + folder.resolve("out.csv"),
            "--conf=spark.sql.ansi.enabled=" + isAnsi);
    assertThat(run.status()).as(run.err()).isZero();
    return run;
  }

  private static double last(String line) {
    return Double.parseDouble(StringUtils.substringAfterLast(line, ","));
  }
}
