package dev.triptych.spark.table;

import static dev.triptych.spark.table.FeatureColumn.Kind.DATE;
import static dev.triptych.spark.table.FeatureColumn.Kind.NUMERIC;
import static dev.triptych.spark.table.FeatureColumn.Kind.TEXT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions.DateOrder;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
@Tag("slow")
@Tag("rows")
class ColumnKindsIT {
  private static final List<String> PHRASES =
      List.of("Très BIEN merci", "очень плохо да", "这个手机很好用");

  private Tables tables;

  @BeforeEach
  void useFolder(@TempDir Path folder) {
    tables = new Tables(folder);
  }

  private static String time(int row, String pattern) {
    return LocalDateTime.of(2024, 3, 1, 0, 0)
        .plusHours(37L * row)
        .format(DateTimeFormatter.ofPattern(pattern, Locale.US));
  }

  private static String note(int row) {
    return PHRASES.get(row % 3) + " n" + row;
  }

  @Test
  void everySpellingAndPlainSparkGiveTheSamePredictions() throws IOException {
    Path iso =
        tables.write(
            "label,note,at,rate",
            30,
            i -> "%s,%s,%s,%s.5%%".formatted(i, note(i), time(i, "yyyy-MM-dd HH:mm:ss"), i));
    Path other =
        tables.write(
            "label;note;at;rate",
            30,
            i -> "%s;%s;%s;%s,5 %%".formatted(i, note(i), time(i, "M/d/yy h:mm a"), i));

    InputSchema schema = tables.fit(iso);
    List<Double> expected = tables.predict(schema, tables.read(iso));

    assertThat(schema.features())
        .extracting(FeatureColumn::kind)
        .containsExactly(TEXT, DATE, NUMERIC);
    assertThat(schema.features().get(0).words().length()).isEqualTo(Math.sqrt(30 / 1e4));
    // Six words, seven characters with their six pairs, and one more word in each row.
    // Two of them have the same hash.
    assertThat(schema.features().get(0).words().idf().stream().filter(idf -> idf > 0))
        .hasSize(6 + 7 + 6 + 30 - 1);
    assertThat(schema.features().get(1).size()).isEqualTo(24 + 7 + 12 + 1);
    assertThat(schema.features().get(2).mean()).isEqualTo(15);
    assertThat(tables.predict(schema, tables.read(other))).isEqualTo(expected);
    assertThat(tables.notes().warnings()).isEmpty();
    SparkSession plain = SparkSessions.local().newSession();
    plain.conf().set("spark.sql.session.timeZone", "Asia/Kolkata");
    plain.conf().set("spark.sql.ansi.enabled", false);
    Dataset<Row> typed =
        plain.read().option("header", true).option("inferSchema", true).csv(iso.toString());
    assertThat(Tables.predictions(Tables.pipeline(schema).transform(typed))).isEqualTo(expected);
  }

  @Test
  void aDateIsItsHourWeekdayMonthAndALimitedTrend() throws IOException {
    List<String> times =
        List.of("2024-01-01 00:00", "2024-03-03 05:00", "2031-12-31 23:59", "NA", "soon");
    InputSchema schema = tables.fit(tables.write("label,at", 2, i -> i + "," + times.get(i)));

    List<Double> sums =
        tables.predict(
            schema, tables.read(tables.write("label,at", 5, i -> i + "," + times.get(i))));

    // The weights of hours start at 1, of Monday at 25 and of January at 32; the trend's is 44.
    assertThat(sums)
        .containsExactly(1.0 + 25 + 32 - 44, 6.0 + 31 + 34 + 44, 24.0 + 27 + 43 + 3 * 44, 0.0, 0.0);
    assertThat(tables.notes().warnings())
        .singleElement()
        .asString()
        .contains("row 6: column at: expected a date, got \"soon\"");
    Path weeks = tables.write("label,at", 3, i -> i + ",week " + i);
    assertThatThrownBy(() -> tables.predict(schema, tables.read(weeks)))
        .hasMessageContaining("expected a date, got \"week 0\"");
  }

  @Test
  void anAmbiguousOrderNamesItsOption() throws IOException {
    Path file = tables.write("label,x,day", 9, i -> "%1$s,%1$s,0%2$s/11/2024".formatted(i, i + 1));

    assertThatThrownBy(() -> tables.fit(file)).hasMessageContainingAll("row 2", "--date-order");
    assertThat(tables.with(DateOrder.DMY).fit(file).features().get(1).date().parts())
        .containsExactly(DateParts.Part.WEEKDAY, DateParts.Part.TREND);
  }

  @Test
  void predictionsNeedTextAndDatesToo() throws IOException {
    InputSchema schema =
        tables.fit(
            tables.write(
                "label,x,note,at",
                20,
                i -> "%1$s,%1$s.5,%2$s,%3$s".formatted(i, note(i), time(i, "d MMM yyyy"))));

    RawTable rows = tables.read(tables.write("label,x", 2, i -> "0," + (i + 5)));

    assertThatThrownBy(() -> tables.predict(schema, rows))
        .hasMessageContaining("note, at are missing");
  }

  @Test
  void aUnitMustBeTheSameInEveryCellAndAsInTraining() throws IOException {
    Path mixed = tables.write("label,price", 20, i -> i + "," + (i == 7 ? "€" : "$") + i);
    InputSchema schema =
        tables.fit(tables.write("label,price", 4, i -> i + ",\"-$1,00" + i + ".50\""));

    assertThat(schema.features().get(0).mean()).isEqualTo(-1002);
    assertThatThrownBy(() -> tables.fit(mixed))
        .hasMessageContaining("row 9: column price: expected a number in $");
    assertThatThrownBy(
            () -> tables.predict(schema, tables.read(tables.write("label,price", 2, i -> "0,5%"))))
        .hasMessageContaining("expected a number in $ as in the training data, got \"5%\"");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"label\tx\tnote|%s\t2.5\t%s", "label,note,x|%s,%s,2.5", "label,note|c%s,%s"})
  void twoStrayQuotesAreAnErrorInAnyColumn(String layout) throws IOException {
    String[] parts = layout.split("\\|");
    Path file =
        tables.write(
            parts[0],
            20,
            i -> parts[1].formatted(i, i == 5 ? "\"as new" : i == 6 ? "screen 15\"" : "used"));

    assertThatThrownBy(() -> tables.fit(file))
        .hasMessageContaining("row 7: expected a closing quote");
  }

  @Test
  void aLetterInQuotesIsNoStrayQuote() throws IOException {
    Path file = tables.write("label,note", 4, i -> i + ",\"Hello\nThanks, Kim\"");

    assertThat(tables.fit(file).features().get(0).categories())
        .containsExactly("Hello\nThanks, Kim");
  }
}
