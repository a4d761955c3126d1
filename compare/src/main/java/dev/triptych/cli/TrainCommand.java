package dev.triptych.cli;

import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Trains in one mode and writes the model, {@code runs.json} and the report. */
@Command(
    name = "train",
    description = "Train in one mode; write the model in MLlib's format and the report.")
final class TrainCommand extends Subcommand {
  @Mixin final TrainingOptions options = new TrainingOptions(false);

  @Override
  public Integer call() throws IOException {
    return options.helpAll
        ? printUsage()
        : new ExperimentJob(this, options, options.experiment(null)).run();
  }
}
