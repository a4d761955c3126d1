package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Times one problem in several modes and recommends one. */
@Command(name = "compare", description = "Train one problem in several modes and write the report.")
final class CompareCommand extends Subcommand {
  @Mixin final TrainingOptions options = new TrainingOptions(true);

  @Option(
      names = "--sweep",
      paramLabel = "workers=N,...",
      description =
          "Plot each mode's measured time against these numbers of workers or model replicas, such as workers=1,2,4 or replicas=1,2,4. They share the --budget equally.")
  @Nullable Sweep sweep;

  @Override
  public Integer call() throws IOException {
    if (options.helpAll) {
      return printUsage();
    } else if (sweep == null) {
      return new ExperimentJob(this, options, options.experiment(null)).run();
    }
    require(
        sweep.axis().isCount(),
        "--sweep: expected workers or replicas, got %s; simulate can sweep the others",
        sweep.axis().optionName());
    for (String option : List.of("--workers", "--target", "--checkpoint-dir", "--resume")) {
      require(
          !options.isSet(option), "--sweep: cannot be combined with %s; omit one of them", option);
    }
    return new SweepJob(this, options, sweep, null)
        .run(options.experiment(null).ofSweep(sweep.values().size()));
  }
}
