package dev.triptych.cli;

import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Times one problem in several modes and recommends one. */
@Command(name = "compare", description = "Train one problem in several modes and write the report.")
final class CompareCommand extends Subcommand {
  @Mixin final TrainingOptions options = new TrainingOptions(true);

  @Override
  public Integer call() throws IOException {
    return options.helpAll
        ? printUsage()
        : new ExperimentJob(this, options, options.experiment(null)).run();
  }
}
