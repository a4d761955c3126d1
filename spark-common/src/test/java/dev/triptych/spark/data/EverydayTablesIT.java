package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.Setting;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.Holdout;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.table.ColumnOptions;
import dev.triptych.spark.table.InputSchema;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Timeout(120)
@Tag("slow")
class EverydayTablesIT {
  @TempDir Path folder;

  private DataSource write(String header, IntFunction<String> row) throws IOException {
    return DataSource.of(new InputFolder(folder).write("f.csv", header, 100, row).toString());
  }

  private static InputLoader ofLog(String user, String item) {
    return InputFolder.loader(
        LabelKind.REAL,
        ReadOptions.DETECT,
        ColumnOptions.ofLabel(null).with(Setting.USER_COLUMN, user).with(Setting.ITEM_COLUMN, item),
        null);
  }

  @Test
  void shortTitlesAreWordsAndMayEndInALineBreak() throws IOException {
    DataSource file =
        write(
            "label,order,title",
            i ->
                i % 2
                    + ",Order n"
                    + i
                    + ",\"a"
                    + i % 10
                    + " b"
                    + i / 10
                    + (i == 50 ? "\n\"" : "\""));
    InputFolder.Loaded input = InputFolder.load(InputFolder.loader(), file, null);
    assertThat(input.data().numRows()).isEqualTo(100);
    assertThat(input.schema().features())
        .extracting(each -> each.name() + " " + each.kind())
        .containsExactly("title TEXT");
  }

  @Test
  void sortedUnixTimesHoldOutTheLatestRows() throws IOException {
    InputLoader loader =
        InputFolder.loader(
            LabelKind.REAL, ReadOptions.DETECT, ColumnOptions.ofLabel(null), new Holdout(0.2, 1));

    InputFolder.Loaded input =
        InputFolder.load(
            loader, write("label,at", i -> i + "," + (1_700_000_000 + 3600 * i)), null);

    assertThat(InputFolder.rows(input.data().test()))
        .hasSize(20)
        .allMatch(row -> row.matches("[89]\\d .*"));
  }

  @Test
  void optionsSettleALogThatStartsWithDates() throws IOException {
    DataSource till =
        write("", i -> "2024-03-1" + i % 9 + ",1" + i % 7 + ":00:00," + i / 5 + ",1." + i % 20);
    assertThatThrownBy(() -> ofLog(null, null).openRatings(till, null, null))
        .hasMessageEndingWith("dates or times; set --user-column and --item-column");
    assertThatThrownBy(() -> ofLog("3", null).openRatings(till, null, null))
        .hasMessageEndingWith("set --item-column");
    InputSchema schema = ofLog("3", "4").openRatings(till, null, null).schema();
    assertThat(schema.label()).isEmpty();
    assertThat(schema.features().get(1).categories()).hasSize(20).contains("1.1", "1.10");
  }

  @Test
  void timesAreNoRatingsAndIdsThatDifferInZerosStayApart() throws IOException {
    InputLoader loader = ofLog(null, null);
    DataSource views =
        write("", i -> (i == 99 ? "00" : "") + i % 10 + "," + i % 7 + "," + (1_700_000_000 + i));
    InputSchema schema = loader.openRatings(views, null, null).schema();

    assertThat(schema.label()).isEmpty();
    assertThat(schema.features().get(0).categories()).hasSize(11).contains("9", "009");
  }

  @ParameterizedTest
  @CsvSource({
    "customer/Shop 1/Shop 2, Shop 1/Shop 2",
    "u1/u2, u1/u2",
    "Shop 1/u2, Shop 1/u2",
    "day customer/1 a/2 b, a/b"
  })
  void listsOfUsersNeedNoOptions(String lines, String expected) throws IOException {
    Path file = Files.writeString(folder.resolve("users.txt"), lines.replace('/', '\n'));
    assertThat(
            InputLoader.users(
                    SparkSessions.local(),
                    DataSource.of(file.toString()),
                    ReadOptions.DETECT,
                    "customer",
                    new InputNotes())
                .collectAsList())
        .extracting(row -> row.getString(0))
        .containsExactly(expected.split("/"));
  }

  @Test
  void severalUnnamedColumnsWithoutRatingsNeedTheOptions() throws IOException {
    DataSource file = write("", i -> "p" + i % 9 + "," + i / 5 + ",2024-03-11,cash");

    assertThatThrownBy(() -> ofLog(null, null).openRatings(file, null, null))
        .hasMessageEndingWith("set --user-column and --item-column");
  }
}
