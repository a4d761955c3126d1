package dev.triptych.cli;

import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Trains in one mode and writes the model, {@code runs.json} and the report. */
@Command(
    name = "train",
    description = "Train in one mode; write the model in MLlib's format and the report.")
final class TrainCommand extends Subcommand {
  @Mixin final TrainingOptions options = new TrainingOptions(false);

  @Option(
      names = "--explain",
      fallbackValue = "true",
      description = "Read the data and print the training plan; train and write nothing.")
  boolean explain;

  @Override
  public Integer call() throws IOException {
    if (options.helpAll) {
      return printUsage();
    }
    ExperimentJob job = new ExperimentJob(this, options, options.experiment(null));
    Preloading.start();
    return explain ? job.explain() : job.run();
  }
}
