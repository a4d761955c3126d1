package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.core.InvalidInputException;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.table.InputSchema;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.apache.commons.io.FileUtils;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The files of Delta, Iceberg and Hudi tables are never read as plain Parquet. There is no
 * connector on this class path; {@code bin/check-spark-versions} tests real tables.
 */
@Timeout(120)
@Tag("slow")
@Tag("rows")
class TableFoldersIT {
  @TempDir static Path parquet;
  @TempDir Path folder;

  @BeforeAll
  static void writeParquet() {
    SparkSessions.local()
        .sql("SELECT id % 2 AS label, id + 0.5D AS x FROM range(0, 2, 1, 1)")
        .write()
        .mode("overwrite")
        .parquet(parquet.toString());
  }

  @ParameterizedTest
  @CsvSource({
    "Delta, _delta_log/00000000000000000000.json, day=1, t, --packages",
    "Delta, _delta_log/00000000000000000000.json, day=1, t/day=1/../, --packages",
    "Delta, _delta_log/00000000000000000000.json, day=1, t/day=1, table:NAME",
    "Delta, _delta_log/00000000000000000000.json, day=1, t/day=*/*.parquet, table:NAME",
    "Delta, _delta_log/00000000000000000000.json, '', t/*, table:NAME",
    "Delta, _delta_log/00000000000000000000.json, '', *, table:NAME",
    "Iceberg, metadata/00001-5f1c.metadata.json, data, t, table:NAME",
    "Iceberg, metadata/v1.metadata.json, data, t, --packages",
    "Iceberg, metadata/v1.gz.metadata.json, data/day=1, t/data, table:NAME",
    "Hudi, .hoodie/hoodie.properties, 2024/01, t, --packages",
    "Hudi, .hoodie/hoodie.properties, 2024/01, t/*/*, table:NAME"
  })
  void aTableOrAPartOfItIsRefusedWithTheWayOut(
      String format, String marker, String data, String path, String wayOut) throws IOException {
    InputFolder files = new InputFolder(folder);
    files.write("t/" + marker, "{}");
    FileUtils.copyDirectory(parquet.toFile(), folder.resolve("t").resolve(data).toFile());
    DataSource table = DataSource.of(folder + "/" + path);
    InputLoader loader = InputFolder.loader();

    for (ThrowingCallable use :
        List.<ThrowingCallable>of(
            () -> InputFolder.load(loader, table, null),
            () -> InputFolder.load(loader, DataSource.of(parquet.toString()), table),
            () -> loader.openRatings(table, null, false),
            () ->
                InputLoader.openForPrediction(
                    loader.spark(),
                    table,
                    ReadOptions.DETECT,
                    InputSchema.ofRatings(),
                    new InputNotes()))) {
      assertThatThrownBy(use)
          .isInstanceOf(InvalidInputException.class)
          .hasMessageContainingAll(format + " table", wayOut)
          .hasMessageNotContaining("\n");
    }
  }

  @Test
  void aTableIsFoundAmongManyPartitions() throws IOException {
    for (int day = 10; day < 50; day++) {
      FileUtils.copyDirectory(parquet.toFile(), folder.resolve("day=" + day).toFile());
    }
    new InputFolder(folder).write("day=49/_delta_log/00000000000000000000.json", "{}");

    assertThatThrownBy(() -> InputFolder.rows(folder))
        .hasMessageContaining("Delta table " + folder.resolve("day=49"));
  }

  @Test
  void otherMetadataAndTextFilesBesideATableAreNoObstacle() throws IOException {
    InputFolder files = new InputFolder(folder);
    files.write("plain/metadata/notes.json", "{}");
    FileUtils.copyDirectory(parquet.toFile(), folder.resolve("plain/data").toFile());
    files.write("t/_delta_log/00000000000000000000.json", "{}");

    assertThat(InputFolder.rows(folder.resolve("plain/data")))
        .containsExactly("-1 [0.5]", "1 [1.5]")
        .isEqualTo(InputFolder.rows(files.write("t/export.csv", "label,x\n0,0.5\n1,1.5")));
  }
}
