package dev.triptych.cli;

import dev.triptych.core.training.RunStoppedException;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.ExperimentRunner;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.experiment.ResultSink;
import dev.triptych.report.SweepReport;
import java.io.IOException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Runs an experiment at every value of a sweep, and writes the chart.
 *
 * @param costs how a simulation gets its costs; null for real runs
 */
record SweepJob(
    Subcommand command, TrainingOptions options, Sweep sweep, @Nullable SimulationCosts costs) {
  /** Returns the exit status. The experiment's budget applies to each value. */
  int run(Experiment given) throws IOException {
    Experiment base = given;
    sweep.values().forEach(value -> sweep.axis().apply(given, value));
    try (ResultFolder folder = ResultFolder.claim(options.out, options.spark.settings.conf());
        SparkOptions.Session session = options.openSpark()) {
      SweepReport report = null;
      LoadedProblem loaded = null;
      for (double value : sweep.values()) {
        ExperimentRunner runner = ConsoleProgress.runner(session.spark(), base.budget());
        Experiment experiment = sweep.axis().apply(base, value);
        if (loaded != null && sweep.axis().isCount()) {
          loaded.close();
          loaded = null;
        }
        if (loaded == null) {
          loaded = ConsoleProgress.load(runner, experiment);
        }
        if (report == null) {
          command.print(loaded.notes());
          base = costs == null ? base : costs.apply(runner, base, loaded);
          experiment = sweep.axis().apply(base, value);
          String workers = sweep.axis().isCount() ? "" : "; " + base.workers() + " workers";
          report = new SweepReport(loaded.inWords() + workers, sweep.axis().words);
        }
        try {
          report.add(value, runner.run(experiment, loaded, ResultSink.NONE));
        } catch (RunStoppedException e) {
          if (value == sweep.values().get(0)) {
            throw e;
          }
          Triptych.complain(
              command.err(),
              "warning: --sweep: left out %s: %s".formatted(Math.round(value), e.getMessage()));
        }
      }
      SweepReport done = Objects.requireNonNull(report);
      command.out().println();
      command.out().println(done.inWords());
      command.out().println();
      String page = done.write(folder.local()).getFileName().toString();
      if (base.simulated() != null) {
        CostsFile.write(folder, base.simulated(), session.spark().sparkContext().master());
      }
      command.out().println("Picture: " + folder.shown(page));
    }
    return ExitStatus.OK;
  }
}
