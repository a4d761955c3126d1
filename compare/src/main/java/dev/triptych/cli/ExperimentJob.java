package dev.triptych.cli;

import dev.triptych.core.training.Decision;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.ExperimentRunner;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.experiment.TimeBudget;
import dev.triptych.ml.settings.Keys;
import dev.triptych.report.RunsFile;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.checkpoint.RunDirectory;
import java.io.IOException;
import java.time.Duration;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/**
 * Runs one experiment for a command: opens Spark, fills the output folder and prints the result.
 */
record ExperimentJob(Subcommand command, TrainingOptions options, Experiment experiment) {
  // The end of a budget is kept for saving the models and calibrating the simulator.
  private static final double RESERVE_SHARE = 0.16;
  private static final double MIN_RESERVE_SECONDS = 6;
  private static final double MAX_RESERVE_SECONDS = 25;
  private static final double MAX_RESERVE_SHARE = 0.3;

  /** Returns the exit status. */
  int run() throws IOException {
    return run(null);
  }

  /** Returns the exit status; a simulation passes how to get its costs. */
  int run(@Nullable SimulationCosts costs) throws IOException {
    TimeBudget budget = new TimeBudget(experiment.budget(), reserveSeconds(), Triptych.startup());
    try (CtrlC unused = experiment.compares() ? new CtrlC(() -> stop(budget)) : null;
        ResultFolder folder = ResultFolder.claim(options.out, options.spark.settings.conf());
        SparkOptions.Session session = options.openSpark()) {
      SparkSession spark = session.spark();
      ConsoleProgress progress = new ConsoleProgress(budget);
      ExperimentRunner runner = new ExperimentRunner(spark, budget, progress);
      checkFolder(runner, folder);
      LoadedProblem loaded = ConsoleProgress.load(runner, experiment);
      try {
        command.print(loaded);
        if (spark.sparkContext().ui().isDefined()) {
          String url = TrainingTab.attach(spark.sparkContext().ui().get(), progress.liveRuns());
          command.out().println("Live: " + url);
        }
        Experiment ready = costs == null ? experiment : costs.apply(runner, experiment, loaded);
        int status =
            new ExperimentJob(command, options, ready)
                .train(runner, loaded, new Results(folder, command.err(), ready, loaded));
        if (ready.simulated() != null) {
          CostsFile.write(folder, ready.simulated(), spark.sparkContext().master());
        }
        return status;
      } finally {
        if (!session.isOwn()) {
          loaded.close();
        }
      }
    }
  }

  /** Prints the plan of a training, and returns the exit status. */
  int explain() {
    try (SparkOptions.Session session = options.openSpark()) {
      ExperimentRunner runner = ConsoleProgress.runner(session.spark(), null);
      try (LoadedProblem loaded = ConsoleProgress.load(runner, experiment)) {
        command.print(loaded);
        command.out().println();
        // The notes already have what was chosen while loading.
        Decision.text(runner.explain(experiment, loaded))
            .lines()
            .filter(line -> !loaded.notes().lines().contains(line))
            .forEach(command.out()::println);
        return ExitStatus.OK;
      }
    }
  }

  private void stop(TimeBudget budget) {
    Triptych.complain(
        command.err(), "stopping and saving the finished runs; press Ctrl-C again to quit at once");
    budget.stop();
  }

  private int train(ExperimentRunner runner, LoadedProblem loaded, Results results) {
    RunsFile file;
    try {
      file = runner.run(experiment, loaded, results);
      results.saveRefitted(runner, file);
    } catch (Throwable e) {
      results.saveUnfinished();
      throw e;
    }
    results.write(file);
    results.print(file, command.out());
    if (experiment.compares()
        && experiment.simulated() == null
        && loaded.data().numWorkers() > 1
        && !runner.budget().isStopped()) {
      results.addCosts(file, runner.budget());
    }
    results.throwIfFailed();
    return runner.budget().isStopped() ? ExitStatus.INTERRUPTED : results.status(file);
  }

  /** Checks, before any data is read, that checkpoints and models can be saved. */
  private void checkFolder(ExperimentRunner runner, ResultFolder folder) {
    SparkContext spark = runner.spark().sparkContext();
    Checkpoints checkpoints = experiment.settings().checkpoints();
    if (checkpoints != null && experiment.simulated() == null) {
      var unused = RunDirectory.claim(checkpoints, experiment.settings().find(Keys.RESUME), spark);
    }
    if (experiment.savesModels()) {
      runner.prepare(
          "while waiting for executors",
          () -> {
            runner.awaitSlots(experiment, 1);
            SharedFolderCheck.run(spark, folder.target(), experiment.settings().get(Keys.MAX_WAIT));
            return true;
          });
    }
  }

  private double reserveSeconds() {
    Duration budget = experiment.budget();
    double total = budget == null ? 0 : (double) budget.toMillis() / 1e3;
    double wanted =
        Math.min(MAX_RESERVE_SECONDS, Math.max(MIN_RESERVE_SECONDS, RESERVE_SHARE * total));
    return Math.min(wanted, MAX_RESERVE_SHARE * total);
  }
}
