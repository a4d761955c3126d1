package dev.triptych.spark.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.Setting;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.read.ReadOptions.DateOrder;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each remedy for a feature column, the look-alike that it must leave, and its option. */
@Timeout(120)
@Tag("slow")
class ColumnRemediesIT {
  private final Random random = new Random(1);
  private Tables tables;
  private LabelKind kind = LabelKind.REAL;
  private List<String> categorical = List.of();
  private List<String> numeric = List.of();
  private InputNotes notes = new InputNotes();

  @BeforeEach
  void useFolder(@TempDir Path folder) {
    tables = new Tables(folder);
  }

  private TableEncoder encoder() {
    notes = new InputNotes();

    return new TableEncoder(
        ReadOptions.DETECT,
        ColumnOptions.ofLabel(null)
            .with(Setting.CATEGORICAL_COLUMNS, categorical)
            .with(Setting.NUMERIC_COLUMNS, numeric),
        kind,
        notes);
  }

  private InputSchema fit(Path file) {
    InputSchema schema = encoder().fit(tables.read(file), null).schema();
    assertThat(notes.warnings()).isEmpty();
    return schema;
  }

  /** Fits the table, and checks that other separators, decimal marks and orders agree. */
  private InputSchema fit(String header, int numRows, IntFunction<String> row) throws IOException {
    List<String> rows = IntStream.range(0, numRows).mapToObj(row).toList();
    InputSchema other = fit(tables.write(mirrored(header), numRows, i -> mirrored(rows.get(i))));
    InputSchema schema = fit(tables.write(header, numRows, rows::get));
    assertThat(other.features())
        .usingRecursiveFieldByFieldElementComparatorIgnoringFields("mean")
        .containsExactlyInAnyOrderElementsOf(schema.features());
    return schema;
  }

  private static String mirrored(String line) {
    List<String> cells = new ArrayList<>(List.of(line.split(",", -1)));
    Collections.reverse(cells);
    return String.join(";", cells).replace('.', ',');
  }

  private static String kinds(InputSchema schema) {
    return schema.features().stream()
        .map(each -> each.name() + " " + each.kind())
        .collect(Collectors.joining(", "));
  }

  /** Returns the predictions for these lines, on which predict and plain Spark must agree. */
  private List<Double> predict(InputSchema schema, String header, String... lines)
      throws IOException {
    Path file = tables.write("label," + header, lines.length, i -> "0," + lines[i]);
    List<Double> predicted = tables.predict(schema, tables.read(file));
    for (boolean infersTypes : List.of(false, true)) {
      Dataset<Row> rows =
          SparkSessions.local()
              .read()
              .option("header", true)
              .option("inferSchema", infersTypes)
              .csv(file.toString());
      assertThat(Tables.predictions(Tables.pipeline(schema).transform(rows))).isEqualTo(predicted);
    }
    return predicted;
  }

  private String noisy(double value) {
    return String.format(Locale.ROOT, "%.2f", value + random.nextGaussian());
  }

  @Test
  void aRowNumberIsDroppedUnlessItCarriesATrend() throws IOException {
    IntFunction<String> flat = i -> noisy(0) + "," + (7000 + 3 * i) + "," + noisy(0);
    IntFunction<String> trend = i -> noisy(i / 20.0) + "," + i + "," + noisy(0);
    IntFunction<String> sorted = i -> i * i + "," + i + "," + noisy(0);
    IntFunction<String> byGroup = i -> noisy(5 * (i / 50)) + "," + i + ",group" + i / 50;

    assertThat(kinds(fit("label,order_id,x", 200, flat))).isEqualTo("x NUMERIC");
    assertThat(notes.lines()).anyMatch(line -> line.endsWith("order_id (row number or ID)"));
    assertThat(kinds(fit("label,id,x", 200, byGroup))).isEqualTo("x ONE_HOT");
    assertThat(kinds(fit("label,id,x", 200, trend))).isEqualTo("id NUMERIC, x NUMERIC");

    assertThatThrownBy(() -> fit("label,k,x", 200, sorted))
        .hasMessageContainingAll(
            "column k counts the rows", "--ignore-columns", "--numeric-columns");

    kind = LabelKind.BINARY;
    IntFunction<String> illFirst = i -> (i < 100 ? "ill," : "well,") + i + "," + noisy(0);
    assertThat(kinds(fit("label,id,x", 200, illFirst))).isEqualTo("x NUMERIC");
    numeric = List.of("id");
    assertThat(kinds(fit("label,id,x", 200, illFirst))).isEqualTo("id NUMERIC, x NUMERIC");
  }

  @Test
  void aMarkerIsACategoryButARealExtremeStaysANumber() throws IOException {
    IntFunction<String> marked =
        i -> noisy(i % 30) + "," + (i % 20 == 0 ? "-999" : i == 7 ? "9999" : i % 30 + ".5");

    InputSchema schema = fit("label,x", 200, marked);

    double mean = schema.features().get(0).mean();
    assertThat(mean).isCloseTo(15, within(1.0));
    assertThat(notes.lines())
        .anyMatch(line -> line.startsWith("Far values:  x (-999 is a category"));
    assertThat(predict(schema, "x", "-999", "-999.0", "9999", "NA", "-2899.5"))
        .containsExactly(mean + 2, mean + 2, mean + 3, mean, 0.5 - 29.0 * 29 / 2900);

    IntFunction<String> real =
        i -> i % 20 == 0 ? noisy(-999) + ",-999" : noisy(i % 30) + "," + i % 30 + ".5";
    IntFunction<String> amongOthers = i -> noisy(0) + "," + (i % 20 == 0 ? -999 : 9.5 * i - 990);
    assertThat(kinds(fit("label,x", 200, real))).isEqualTo("x NUMERIC");
    assertThat(kinds(fit("label,x", 200, amongOthers))).isEqualTo("x NUMERIC");
    numeric = List.of("*");
    assertThat(kinds(fit("label,x", 200, marked))).isEqualTo("x NUMERIC");
  }

  @Test
  void aFrequentZeroOrCapKeepsAFeatureOfItsOwn() throws IOException {
    InputSchema schema =
        fit(
            "label,x",
            300,
            i -> noisy(i % 50) + "," + (i % 9 == 0 ? 0 : i % 9 == 1 ? 5000 : 1950.5 + i % 50));

    assertThat(schema.features().get(1).categories()).containsExactly("0.0", "5000.0");
  }

  @Test
  void aMarkerAmongTheLabelsNamesItsOptions() throws IOException {
    IntFunction<String> row = i -> (i == 7 ? "-999" : noisy(5)) + "," + noisy(0);

    assertThatThrownBy(() -> fit("label,x", 50, row))
        .hasMessageContainingAll("--missing-values=-999", "--numeric-columns");
    numeric = List.of("label");
    assertThat(kinds(fit("label,x", 50, row))).isEqualTo("x NUMERIC");
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 20})
  void aRowOfTotalsIsLeftOutOfTrainingAndTest(int position) throws IOException {
    Path file =
        tables.write(
            "year,pieces,label",
            21,
            i -> i == position ? "Summe,40,100" : 2000 + i % 2 + "," + (1 + i % 2 * 2) + ",5");
    Path counted =
        tables.write("zone,pieces,label", 21, i -> i == position ? "Total,40,100" : "a,2,5");

    TableEncoder.Encoded encoded = encoder().fit(tables.read(file), null);

    assertThat(encoded.training().count()).isEqualTo(20);
    assertThat(kinds(encoded.schema())).isEqualTo("year NUMERIC, pieces NUMERIC");
    assertThat(encoded.schema().features().get(1).mean()).isEqualTo(2);
    assertThat(notes.lines().get(0)).contains("a row of totals", "pieces, label");
    assertThat(encoder().encodeTest(tables.read(counted), fit(counted)).count()).isEqualTo(20);
    numeric = List.of("pieces");
    assertThat(encoder().fit(tables.read(counted), null).training().count()).isEqualTo(21);
  }

  @Test
  void aCompanyCalledTotalAndADoublingSeriesKeepTheirRows() throws IOException {
    Path firms = tables.write("firm,label", 15, i -> i == 14 ? "Total,90" : "Other," + (5 + i));
    Path doubling = tables.write("day,label", 15, i -> i + "," + (1 << i));

    assertThat(encoder().fit(tables.read(firms), null).training().count()).isEqualTo(15);
    assertThat(encoder().fit(tables.read(doubling), null).training().count()).isEqualTo(15);
  }

  private static LocalDateTime time(int row) {
    return LocalDateTime.of(2024, 1, 1, 0, 0).plusDays(5L * row);
  }

  @ParameterizedTest
  @ValueSource(strings = {"yyyyMMdd'T'HHmmss", "yyyyMMdd", "yyyyMMddHHmm", "Unix"})
  @Sampled({1, 4})
  void compactDatesAndUnixTimesEqualIsoDates(String pattern) throws IOException {
    IntFunction<String> date =
        i ->
            pattern.equals("Unix")
                ? "" + time(i).toEpochSecond(ZoneOffset.UTC)
                : time(i).format(DateTimeFormatter.ofPattern(pattern));
    InputSchema iso = fit(tables.write("label,x", 40, i -> i % 7 + "," + time(i).toLocalDate()));

    InputSchema schema = fit("label,x", 40, i -> i % 7 + "," + date.apply(i));

    assertThat(schema.features().get(0).date()).isEqualTo(iso.features().get(0).date());
    assertThat(predict(schema, "x", date.apply(3), date.apply(50), ""))
        .isEqualTo(predict(iso, "x", "2024-01-16", "2024-09-07", ""));
  }

  @Test
  void codesAndAmountsAreNoDatesAndSecondsNeedACycle() throws IOException {
    IntFunction<String> amounts =
        i -> noisy(0) + "," + random.nextInt(1_000_000_000, 2_000_000_000);
    IntFunction<String> nightly =
        i -> {
          int seconds = random.nextInt(1_700_000_000, 1_710_000_000);
          return noisy(seconds / 3600 % 24 < 6 ? 5 : 0) + "," + seconds;
        };

    assertThat(kinds(fit("label,x", 200, i -> noisy(0) + "," + (20240101 + i))))
        .isEqualTo("x NUMERIC");
    assertThat(kinds(fit("label,revenue", 200, amounts))).isEqualTo("revenue NUMERIC");
    assertThat(kinds(fit("label,created_at", 200, amounts))).isEqualTo("created_at NUMERIC");
    assertThat(kinds(fit("label,x", 200, nightly))).isEqualTo("x DATE");
    numeric = List.of("x");
    assertThat(kinds(fit("label,x", 200, nightly))).isEqualTo("x NUMERIC");
  }

  @Test
  void theFirstsOfMonthsShowTheirOrderAndMixedOrdersAreRefused() throws IOException {
    IntFunction<String> dayFirst = i -> "%s,01/%02d/%s".formatted(i, 1 + i % 12, 2004 + i / 12);
    IntFunction<String> monthFirst = i -> "%s,%s/1/%s".formatted(i, 1 + i % 12, 2004 + i / 12);

    assertThat(fit("label,x", 30, dayFirst).features().get(0).date().order())
        .containsExactly(DateOrder.DMY);
    assertThat(fit("label,x", 30, monthFirst).features().get(0).date().order())
        .containsExactly(DateOrder.MDY);
    assertThatThrownBy(() -> fit("label,x", 12, dayFirst)).hasMessageContaining("--date-order");
    assertThatThrownBy(() -> fit("label,x", 30, i -> i + (i < 20 ? ",13/01/2024" : ",01/13/2024")))
        .hasMessageContaining("expected one order of day and month, got \"01/13/2024\"");
  }

  @Test
  void caseAndUnicodeFormsOfWordsAreOneCategory() throws IOException {
    List<String> words = List.of("Basic", "basic", "Café", "Cafe\u0301", "Straße");

    InputSchema schema = fit("label,x", 20, i -> i + "," + words.get(i % 5));

    assertThat(notes.lines()).anyMatch(line -> line.endsWith("x (5 spellings of 3 values)"));
    assertThat(predict(schema, "x", "BASIC", "CAFÉ", "cafe\u0301", "STRASSE", "cafe"))
        .containsExactly(1.0, 2.0, 2.0, 3.0, 0.0);

    InputSchema genes = fit("label,x", 20, i -> i + "," + List.of("AA", "Aa", "aa").get(i % 3));
    assertThat(predict(genes, "x", "AA", "Aa", "aa")).containsExactly(1.0, 2.0, 3.0);
    categorical = List.of("x");
    assertThat(fit("label,x", 20, i -> i + "," + words.get(i % 5)).numFeatures()).isEqualTo(4);
  }

  @Test
  void manyCodesKeepTheirSpellingAndManyNamesLoseTheirCase() throws IOException {
    InputSchema names =
        fit(
            tables.write(
                "label,x",
                2400,
                i ->
                    i % 5
                        + ",Town"
                        + (char) ('a' + i % 25)
                        + (char) ('a' + i / 25 % 8)
                        + (char) ('a' + i / 400)));
    assertThat(predict(names, "x", "Townabc", "TOWNABC").stream().distinct()).hasSize(1);

    categorical = List.of("x");
    InputSchema codes =
        fit(tables.write("label,x", 1200, i -> i % 2 + "," + i / 2 + (i % 2 == 0 ? ".1" : ".10")));
    assertThat(kinds(codes)).isEqualTo("x ONE_HOT");
    assertThat(predict(codes, "x", "1.1", "1.10", "other")).doesNotHaveDuplicates();
  }

  @Test
  void codesThatDifferInLeadingZerosStayApartAndMustBeServedAsText() throws IOException {
    categorical = List.of("x");
    InputSchema codes =
        fit(tables.write("label,x", 6, i -> i + "," + List.of("007", "7", "7.0").get(i % 3)));
    InputSchema zips = fit(tables.write("label,x", 6, i -> i + ",0" + i));
    InputSchema many =
        fit(tables.write("label,x", 1200, i -> "1," + (i % 2 == 0 ? "0" : "") + i / 2));
    Dataset<Row> integers = SparkSessions.local().sql("SELECT 7 AS x");

    assertThat(predict(codes, "x", "007", "7", "7.0", "other")).containsExactly(1.0, 2.0, 2.0, 0.0);
    assertThat(predict(many, "x", "07", "7", "other")).doesNotHaveDuplicates();
    assertThat(predict(zips, "x", "01", "1")).containsExactly(2.0, 2.0);
    assertThatThrownBy(() -> Tables.pipeline(codes).transform(integers).collect())
        .hasStackTraceContaining("column x: expected text");
    assertThatThrownBy(() -> tables.predict(codes, RawTable.of("t", integers)))
        .hasMessageContaining("column x: expected text");
  }

  @Test
  void unitWordsAndRangesAreNumbersButBandsAreCategories() throws IOException {
    IntFunction<String> power = i -> noisy(i) + "," + (i % 10 == 7 ? "40 - 60" : i + ".5") + " kW";

    InputSchema schema = fit("label,x", 60, power);

    assertThat(notes.lines()).anyMatch(line -> line.endsWith("x (midpoints in 6 cells)"));
    assertThat(predict(schema, "x", "74 kW", "90-100kW", "-3 to 1.5 kW"))
        .containsExactly(74.0, 95.0, -0.75);
    assertThatThrownBy(() -> predict(schema, "x", "74 MW")).hasMessageContaining("a number in kW");
    InputSchema ages =
        fit("label,x", 60, i -> noisy(0) + "," + i % 30 + (i % 30 == 1 ? " year" : " years"));
    assertThat(predict(ages, "x", "1 year", "50 years")).containsExactly(1.0, 50.0);
    for (String band : List.of("%s0-%<s9", "%s0-%<s9 years", "shop %s")) {
      assertThat(kinds(fit("label,x", 60, i -> i + "," + band.formatted(1 + i % 12))))
          .isEqualTo("x ONE_HOT");
    }
    assertThat(kinds(fit("label,x", 60, i -> i + "," + i % 4 + " doors"))).isEqualTo("x ONE_HOT");
    assertThatThrownBy(() -> fit("label,x", 60, i -> i + "," + (i == 7 ? "1990-95" : 1900 + i)))
        .hasMessageContaining("got \"1990-95\"");
    numeric = List.of("x");
    assertThat(
            predict(
                fit("label,x", 60, i -> i + (i % 2 == 0 ? ",10-20" : ",20-30")),
                "x",
                "30-40",
                "NA"))
        .containsExactly(35.0, 20.0);
  }

  @Test
  void integersAreCategoriesTooOnlyWhereThatPredictsBetter() throws IOException {
    double[] levels = random.doubles(20, 0, 10).toArray();
    IntFunction<String> row =
        i -> {
          int size = random.nextInt(20);
          // The size hides the shops' effect, and the area only has a curve through the volume.
          int area = random.nextInt(30);
          return "%s,%s,%s,%s,%s.5"
              .formatted(
                  noisy(levels[i % 20] + 50 * size + area * area),
                  101 + i % 20,
                  size,
                  area,
                  area * area);
        };

    InputSchema schema = fit("label,shop,size,area,volume", 600, row);

    assertThat(kinds(schema)).isEqualTo("shop ONE_HOT, size NUMERIC, area NUMERIC, volume NUMERIC");
    assertThat(notes.lines()).anyMatch(line -> line.endsWith("shop (20 values)"));
    assertThat(predict(schema, "shop,size,area,volume", "101,0,0,0", "102.0,0,0,0", "500,0,0,0"))
        .containsExactly(1.0, 2.0, 0.0);
    numeric = List.of("shop");
    assertThat(fit("label,shop,size,area,volume", 600, row).hasOnlyNumbers()).isTrue();
  }

  @Test
  void aLogisticCurveIsNoReasonForCategories() throws IOException {
    kind = LabelKind.BINARY;
    IntFunction<String> row =
        i -> (random.nextDouble() < 1 / (1 + Math.exp(10 - i % 40 / 2.0)) ? "y," : "n,") + i % 40;

    assertThat(kinds(fit("label,age", 2000, row))).isEqualTo("age NUMERIC");
    assertThat(kinds(fit("label,shop", 200, i -> (i % 5 % 2 == 0 ? "y," : "n,") + i % 5)))
        .isEqualTo("shop ONE_HOT");
  }

  @Test
  void theEncodingOfALargeTableDoesNotDependOnItsPartitions() {
    Dataset<Row> rows =
        SparkSessions.local()
            .range(30_000)
            .selectExpr(
                "hash(id % 900) / 1e9 + hash(id) / 1e10 AS label",
                "if(id % 50 = 0, -9999, id % 900) AS x");

    InputSchema schema = encoder().fit(RawTable.of("one", rows.coalesce(1)), null).schema();

    assertThat(kinds(schema)).isEqualTo("x ONE_HOT");
    assertThat(encoder().fit(RawTable.of("many", rows.repartition(7)), null).schema())
        .isEqualTo(schema);
  }

  @Test
  void aSpreadsheetsSerialDatesNeedACycle() throws IOException {
    IntFunction<String> serial = i -> "" + (time(i).toLocalDate().toEpochDay() + 25_569);
    InputSchema iso = fit(tables.write("label,date", 40, i -> i % 7 + "," + time(i).toLocalDate()));

    InputSchema schema = fit("label,date", 40, i -> i % 7 + "," + serial.apply(i));

    assertThat(schema.features().get(0).date()).isEqualTo(iso.features().get(0).date());
    assertThat(predict(schema, "date", "45307", "45542", ""))
        .isEqualTo(predict(iso, "date", "2024-01-16", "2024-09-07", ""));
    assertThatThrownBy(() -> predict(schema, "date", "20240116"))
        .hasMessageContaining("expected days since 1899-12-30 as in the training data");
    assertThat(kinds(fit("label,date", 40, i -> noisy(0) + "," + serial.apply(i))))
        .isEqualTo("date NUMERIC");
  }

  @Test
  void fullWidthLettersAreTheUsualCategoryIfThatOccurs() throws IOException {
    List<String> words = List.of("basic", "Ｂａｓｉｃ", "ｐｒｏ");

    InputSchema schema = fit("label,x", 21, i -> i + "," + words.get(i % 3));

    assertThat(schema.features().get(0).categories()).containsExactly("basic", "ｐｒｏ");
    assertThat(predict(schema, "x", "basic", "Ｂａｓｉｃ", "ｐｒｏ")).containsExactly(1.0, 1.0, 2.0);
  }

  @ParameterizedTest
  @CsvSource({"Heat,heat,1", "Léon,Le\u0301on,1", "Up,Ｕｐ,1", "Aa,aa,0", "xkq7z,Xkq7z,0"})
  void itemsThatLookAlikeStayApartWithAWarning(String one, String other, int numWarnings)
      throws IOException {
    Path file = tables.write("user,item,rating", 6, i -> i + "," + (i < 3 ? one : other) + "," + i);

    InputSchema schema =
        new RatingsEncoder(ReadOptions.DETECT, ColumnOptions.ofLabel(null), notes)
            .fit(tables.read(file), null, false)
            .schema();

    assertThat(schema.features().get(1).categories()).containsExactlyInAnyOrder(one, other);
    assertThat(notes.warnings())
        .hasSize(numWarnings)
        .allMatch(line -> line.contains("are different IDs"));
  }

  @Test
  void codesWithThousandsSeparatorsAreStillCategories() throws IOException {
    double[] levels = random.doubles(12, 0, 100).toArray();
    Path file =
        tables.write(
            "label,shop",
            180,
            i ->
                String.format(
                    Locale.ROOT,
                    "%.2f,\"%,d\"",
                    levels[i * 7 % 12] + random.nextGaussian(),
                    4001 + 83 * (i * 7 % 12)));

    assertThat(kinds(encoder().fit(tables.read(file), null).schema())).contains("shop ONE_HOT");
  }
}
