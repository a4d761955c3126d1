package dev.triptych.spark.table;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.spark.read.RawTable;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.parquet.example.data.Group;
import org.apache.parquet.example.data.simple.SimpleGroup;
import org.apache.parquet.hadoop.ParquetWriter;
import org.apache.parquet.hadoop.example.ExampleParquetWriter;
import org.apache.parquet.io.LocalOutputFile;
import org.apache.parquet.schema.MessageType;
import org.apache.parquet.schema.MessageTypeParser;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Dates give the same predictions in any time zone, or an error. The models are trained on 9:00 and
 * 10:00 of one day, so their only feature is the hour, and they predict it plus one.
 */
@Timeout(120)
@Tag("slow")
@Tag("rows")
class TimeZonesIT {
  private static final String COMPLAINT =
      "column at: expected the times as written, in text or timestamp_ntz, got";

  private final SparkSession losAngeles = SparkSessions.local().newSession();
  private Tables tables;

  @BeforeEach
  void useFolder(@TempDir Path folder) {
    tables = new Tables(folder);
    losAngeles.conf().set("spark.sql.session.timeZone", "America/Los_Angeles");
  }

  private Path csv(String firstZone, String secondZone) throws IOException {
    List<String> times = List.of("09:00:00" + firstZone, "10:00:00" + secondZone);
    return tables.write("label,at", 2, i -> i + ",2026-01-05 " + times.get(i));
  }

  private Dataset<Row> at(String value) {
    return losAngeles.sql("SELECT " + value + " AS at");
  }

  private static List<Double> serve(InputSchema schema, Dataset<Row> rows) {
    return Tables.predictions(Tables.pipeline(schema).transform(rows));
  }

  private Path nanoseconds(boolean isInstant) throws IOException {
    Path file = tables.folder().resolve("pandas.parquet");
    MessageType type =
        MessageTypeParser.parseMessageType(
            "message m { required int32 label; required int64 at (TIMESTAMP(NANOS,%s)); }"
                .formatted(isInstant));
    try (ParquetWriter<Group> writer =
        ExampleParquetWriter.builder(new LocalOutputFile(file)).withType(type).build()) {
      for (int i = 0; i < 2; i++) {
        long seconds = 1_767_603_600L + 3600L * i;
        writer.write(
            new SimpleGroup(type).append("label", i).append("at", seconds * 1_000_000_000));
      }
    }
    return file;
  }

  @Test
  void nanosecondInstantsAreServedInUtc() throws IOException {
    InputSchema schema = tables.fit(nanoseconds(true));

    assertThat(serve(schema, at("TIMESTAMP'2026-01-05 10:00:00Z'"))).containsExactly(11.0);
  }

  /** PySpark makes instants of pandas' local times, in a zone that depends on its settings. */
  @Test
  void localNanosecondsAreServedOnlyAsLocalTimes() throws IOException {
    Path file = nanoseconds(false);

    InputSchema schema = tables.fit(file);

    assertThat(tables.predict(schema, tables.read(file))).containsExactly(10.0, 11.0);
    assertThat(serve(schema, at("TIMESTAMP_NTZ'2026-01-05 10:00:00'"))).containsExactly(11.0);
    assertThatThrownBy(() -> serve(schema, at("TIMESTAMP'2026-01-05 10:00:00'")))
        .hasMessageContaining(COMPLAINT);
  }

  @ParameterizedTest
  @CsvSource({"' EST', ' EST'", "'', Z"})
  void zoneNamesAndPartialOffsetsAreServedOnlyAsText(String firstZone, String secondZone)
      throws IOException {
    Path file = csv(firstZone, secondZone);
    Dataset<Row> text = losAngeles.read().option("header", true).csv(file.toString());
    Dataset<Row> typed = text.selectExpr("timestamp(at) AS at");

    InputSchema schema = tables.fit(file);

    assertThat(serve(schema, text)).containsExactly(10.0, 11.0);
    assertThatThrownBy(() -> serve(schema, typed)).hasMessageContaining(COMPLAINT);
    assertThatThrownBy(() -> tables.predict(schema, RawTable.of("typed", typed)))
        .hasMessageContaining(COMPLAINT);
  }

  @Test
  void aNumberIsNoDateButMayBeMissing() throws IOException {
    InputSchema schema = tables.fit(csv("", ""));

    assertThatThrownBy(() -> serve(schema, at("1767607200000000000")))
        .hasMessageContaining(
            "column at: expected dates as text, date or timestamp, got the type bigint");
    assertThat(serve(schema, at("explode(array(double('NaN'), NULL))"))).containsExactly(0.0, 0.0);
  }

  @Test
  void predictRefusesInstantsForAModelOfLocalTimes() throws IOException {
    InputSchema schema = tables.fit(csv("", ""));
    RawTable typed = RawTable.of("typed", at("TIMESTAMP'2026-01-05 10:00:00Z'"));
    assertThatThrownBy(() -> tables.predict(schema, typed)).hasMessageContaining(COMPLAINT);
  }
}
