package dev.triptych.spark.data;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.read.RowLimit;
import dev.triptych.spark.table.ColumnOptions;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
@Tag("slow")
@Tag("rows")
class RowLimitIT {
  private static final int ROWS = 20_000;
  private static final Duration AMPLE = Duration.ofMinutes(10);

  @TempDir Path folder;
  private final InputNotes notes = new InputNotes();

  /** Row r has the single feature r + 1; the file is sorted by label. */
  private Path write(String format, int badRow) throws IOException {
    return new InputFolder(folder)
        .write(
            "rows." + format,
            format.equals("csv") ? "label,features" : "",
            ROWS,
            r ->
                (r < ROWS / 2 ? "0" : "1")
                    + (format.equals("csv") ? "," : " 1:")
                    + (r == badRow ? "x" : r + 1.5));
  }

  private List<Double> load(Path file, double maxValues, Duration maxScan) {
    InputLoader loader =
        new InputLoader(
            SparkSessions.local(),
            LoadOptions.of(1, 7, LabelKind.REAL),
            ReadOptions.DETECT,
            ColumnOptions.ofLabel(null),
            null,
            notes,
            new RowLimit(maxValues, maxScan, 1));
    TrainingData data = InputFolder.load(loader, file, null).data();
    ExampleBlock rows = ExampleBlock.concat(data.collectByWorker());
    data.unpersist();
    return IntStream.range(0, rows.numRows()).mapToObj(r -> rows.valueAt(r, 0)).toList();
  }

  @ParameterizedTest
  @ValueSource(strings = {"csv", "libsvm"})
  void aSampleIsUniformAndSaysSo(String format) throws IOException {
    List<Double> sample = load(write(format, -1), 15_000, AMPLE);

    assertThat(sample).doesNotHaveDuplicates().hasSizeBetween(1500, 5000);
    assertThat(sample.stream().mapToDouble(x -> x).average().orElseThrow())
        .isCloseTo(ROWS / 2.0, within(500.0));
    assertThat(notes.sample()).containsPattern("of 20,00[01] rows, drawn at random");
  }

  @Test
  void dataWithinTheLimitIsLoadedWhole() throws IOException {
    assertThat(load(write("libsvm", -1), 1e9, AMPLE)).hasSize(ROWS);
    assertThat(notes.sample()).isNull();
  }

  @Test
  void anInputTooSlowToScanGivesItsFirstRowsWithAWarning() throws IOException {
    assertThat(load(write("libsvm", -1), 1e9, Duration.ofSeconds(-1)))
        .hasSizeBetween(999, ROWS / 2);
    assertThat(notes.sample()).contains("biased if the input is sorted");
  }

  @Test
  void errorsInASampleKeepTheirLineNumbers() throws IOException {
    int sampled = Collections.max(load(write("libsvm", -1), 15_000, AMPLE)).intValue() - 1;
    Path damaged = write("libsvm", sampled);

    assertThatThrownBy(() -> load(damaged, 15_000, AMPLE))
        .hasMessageContaining("rows.libsvm:" + (sampled + 2) + ":");
  }
}
