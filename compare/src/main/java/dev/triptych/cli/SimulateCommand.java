package dev.triptych.cli;

import dev.triptych.experiment.Experiment;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Compares the modes with real gradients and messages, but with times from a cost model. */
@Command(name = "simulate", description = "Compare the modes on a simulated cluster.")
final class SimulateCommand extends Subcommand {
  @Mixin final TrainingOptions options = new TrainingOptions(true);
  @Mixin final SimulationOptions simulation = new SimulationOptions();

  @Override
  public Integer call() throws IOException {
    if (options.helpAll) {
      return printUsage();
    }
    Experiment experiment =
        simulation.experiment(options, simulation.sweep == null ? null : "--sweep");
    return simulation.sweep == null
        ? new ExperimentJob(this, options, experiment).run(simulation.costsFor(this))
        : new SweepJob(this, options, simulation.sweep, simulation.costsFor(this)).run(experiment);
  }
}
