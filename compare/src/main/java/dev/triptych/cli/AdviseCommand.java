package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.virtual.Costs;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.ExperimentRunner;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.experiment.ResultSink;
import dev.triptych.report.Advice;
import java.io.IOException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Recommends a way to train on a simulated cluster, and says what would change that. */
@Command(
    name = "advise",
    description =
        "Recommend a training mode for a simulated cluster, also with a straggler and a"
            + " slower network.")
final class AdviseCommand extends Subcommand {
  private static final double SLOWER = 5;
  private static final int FEWER = 4;

  @Mixin final TrainingOptions options = new TrainingOptions(true);
  @Mixin final SimulationOptions simulation = new SimulationOptions();

  /** A simulated experiment with its data and its result. */
  private record Candidate(Experiment experiment, LoadedProblem loaded, Advice advice) {}

  @Override
  public Integer call() throws IOException {
    if (options.helpAll) {
      return printUsage();
    }
    require(simulation.sweep == null, "--sweep: not supported by advise; use simulate");
    require(options.out == null, "--out: advise writes no files");
    Experiment given = simulation.experiment(options, "advice");
    Experiment asked = given.withOnlyStragglers(given.stragglers().factors());
    int workers = asked.workers();
    boolean hasStraggler = asked.stragglers().anySlow();
    try (SparkOptions.Session session = options.openSpark()) {
      ExperimentRunner runner = ConsoleProgress.runner(session.spark(), null);
      LoadedProblem loaded = ConsoleProgress.load(runner, asked);
      print(loaded);
      asked = simulation.costsFor(this).apply(runner, asked, loaded);
      Candidate best = simulate(runner, asked, loaded);
      String enough = "";
      // A straggler or a graph that the user chose may need all workers.
      if (workers >= 2 * FEWER
          && !hasStraggler
          && !CommandText.isSet(spec.commandLine(), "--topology")) {
        Experiment smaller = asked.withWorkers(workers / FEWER);
        Candidate fewer = simulate(runner, smaller, ConsoleProgress.load(runner, smaller));
        if (fewer.advice.seconds() < best.advice.seconds()) {
          best = fewer;
          enough = " %d workers are faster than %d.".formatted(workers / FEWER, workers);
        }
      }
      out().println();
      out().println(best.advice.headline() + enough);
      out().println(best.advice.reason());
      if (best.advice.first().isEmpty()) {
        return ExitStatus.STOPPED_SHORT;
      }
      out().println();
      printWhatIfs(runner, best);
      out().println(Advice.ACCURACY);
      best.advice.commands().forEach(out()::println);
    }
    return ExitStatus.OK;
  }

  private void printWhatIfs(ExperimentRunner runner, Candidate best) {
    Experiment experiment = best.experiment;
    if (experiment.workers() > 1 && !experiment.stragglers().anySlow()) {
      Experiment slowed = Sweep.Axis.SLOWNESS.apply(experiment, SLOWER);
      out()
          .println(
              "With one worker five times slower: "
                  + simulate(runner, slowed, best.loaded).advice.inShort()
                  + ".");
    }
    Experiment distant =
        experiment.withNetwork(
            network ->
                new Costs.Network(
                    network.latency() * 10, network.bandwidth() / 10, network.workersPerHost()));
    out()
        .println(
            "With a network ten times slower: "
                + simulate(runner, distant, best.loaded).advice.inShort()
                + ".");
  }

  private static Candidate simulate(
      ExperimentRunner runner, Experiment experiment, LoadedProblem loaded) {
    return new Candidate(
        experiment, loaded, Advice.of(runner.run(experiment, loaded, ResultSink.NONE)));
  }
}
