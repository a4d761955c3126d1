package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.spark.read.Holdout;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.read.RowLimit;
import dev.triptych.spark.table.ColumnOptions;
import dev.triptych.spark.table.InputSchema;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;

/** Writes small inputs and loads them for one worker. */
record InputFolder(Path folder) {
  Path write(String name, String text) throws IOException {
    Files.createDirectories(folder.resolve(name).getParent());
    return Files.writeString(folder.resolve(name), text);
  }

  /** Writes a header, if not empty, and numbered rows. */
  Path write(String name, String header, int numRows, IntFunction<String> row) throws IOException {
    return write(
        name,
        header
            + "\n"
            + IntStream.range(0, numRows).mapToObj(row).collect(Collectors.joining("\n")));
  }

  static InputLoader loader(
      LabelKind kind, ReadOptions reading, ColumnOptions columns, Holdout holdout) {
    return new InputLoader(
        SparkSessions.local(),
        LoadOptions.of(1, 7, kind),
        reading,
        columns,
        holdout,
        new InputNotes(),
        RowLimit.NONE);
  }

  static InputLoader loader() {
    return loader(LabelKind.BINARY, ReadOptions.DETECT, ColumnOptions.ofLabel(null), null);
  }

  record Loaded(TrainingData data, InputSchema schema) {}

  static Loaded load(InputLoader loader, Path training, Path test) {
    return load(
        loader,
        DataSource.of(training.toString()),
        test == null ? null : DataSource.of(test.toString()));
  }

  static Loaded load(InputLoader loader, DataSource training, DataSource test) {
    ParsedInput parsed = loader.read(training, test, null);
    return new Loaded(parsed.load(), parsed.schema());
  }

  static List<String> rows(Path file) {
    return rows(load(loader(), file, null).data().blocks());
  }

  /** Returns each row as label, features and any weight, sorted. */
  static List<String> rows(JavaRDD<ExampleBlock> blocks) {
    List<String> rows = new ArrayList<>();
    for (ExampleBlock block : blocks.collect()) {
      for (int r = 0; r < block.numRows(); r++) {
        double[] x = new double[block.numFeatures()];
        block.addRow(r, 1, x);
        rows.add(
            (block.label(r)
                    + " "
                    + Arrays.toString(x)
                    + (block.hasWeights() ? " *" + block.weight(r) : ""))
                .replaceAll("\\.0\\b", ""));
      }
    }
    return rows.stream().sorted().toList();
  }

  /** Loads all ratings of a file. */
  static Ratings ratings(Path file, int numWorkers) {
    return loader(LabelKind.REAL, ReadOptions.DETECT, ColumnOptions.ofNumbers(null), null)
        .openRatings(DataSource.of(file.toString()), null, false)
        .asRows(LoadOptions.of(numWorkers, 7, LabelKind.REAL), 0);
  }
}
