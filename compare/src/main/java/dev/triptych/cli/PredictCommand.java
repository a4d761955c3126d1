package dev.triptych.cli;

import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.Scorecard;
import dev.triptych.experiment.ReaderOptions;
import dev.triptych.spark.data.DataSource;
import dev.triptych.spark.data.InputLoader;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.RawTable;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.read.SessionSettings;
import dev.triptych.spark.table.ClassLabels;
import dev.triptych.spark.table.Predictions;
import java.io.IOException;
import java.time.Duration;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Applies a saved pipeline to raw rows. */
@Command(
    name = "predict",
    description = "Apply a trained model to new rows and write the predictions.")
final class PredictCommand extends Subcommand {
  private static final Duration MAX_WAIT = Duration.ofMinutes(10);

  @Option(
      names = "--model",
      required = true,
      paramLabel = "DIR",
      description = "The --out folder of train.")
  String model = "";

  @Option(
      names = "--mode",
      paramLabel = "MODE",
      description = "Which model to use if the folder has several (default: sync).")
  @Nullable String mode;

  @Option(
      names = "--data",
      required = true,
      paramLabel = "PATH",
      description =
          "Files or table:NAME with the columns of the training data; the label is optional.")
  String data = "";

  @Option(
      names = "--out",
      required = true,
      paramLabel = "FILE|DIR",
      description =
          "New path or Hadoop URL: one CSV file if it ends in .csv, else a Parquet folder.")
  String out = "";

  @Mixin final ReaderOptions reader = new ReaderOptions();
  @Mixin final SparkOptions spark = new SparkOptions();

  @Override
  public Integer call() throws IOException {
    ReadOptions reading = reader.values();

    Location target = PredictionWriter.target(out, spark.settings.conf());
    SavedPipeline saved =
        SavedPipeline.find(Location.of("--model", model, spark.settings.conf()), mode);

    try (SparkSession session = spark.open(null);
        var unused = new SessionSettings(session)) {
      SharedFolderCheck.run(session.sparkContext(), target.parent(), MAX_WAIT);
      InputNotes notes = new InputNotes();
      notes.add("Model", saved.folder().toString());
      RawTable raw =
          InputLoader.openForPrediction(
              session, DataSource.of(data), reading, saved.schema(), notes);
      Predictions predictions = new Predictions(saved.load(), saved.schema(), raw, reading, notes);
      if (saved.schema().classes().size() == 2) {
        notes.add(
            "Classes", new ClassLabels(saved.schema().classes()).description(LabelKind.BINARY));
      }
      print(notes);
      PredictionWriter.write(predictions.table(), target);
      out().println();
      Scorecard scores = predictions.scores();
      if (!scores.model().isEmpty()) {
        out().println("Metrics: " + scores.text());
      }
      String warning = scores.warning();
      if (warning != null) {
        Triptych.complain(err(), "warning: " + warning);
      }
      String rows = InputNotes.count(predictions.numRows(), "row");
      out().println("Predictions: " + target + " (" + rows + ")");
    }
    return ExitStatus.OK;
  }
}
