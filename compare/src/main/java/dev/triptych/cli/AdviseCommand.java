package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.virtual.Costs;
import dev.triptych.report.Advice;
import java.io.IOException;
import java.util.List;
import org.apache.spark.sql.SparkSession;
import picocli.CommandLine.Command;

/**
 * Recommends one way to train on a cluster that is not there yet, and says what would change that.
 */
@Command(
    name = "advise",
    description =
        "Recommend a training mode for a simulated cluster, also with a straggler and a"
            + " slower network.")
final class AdviseCommand extends SimulateCommand {
  private static final double SLOWER = 5;
  private static final int FEWER = 4;

  @Override
  public Integer call() throws IOException {
    if (options.helpAll) {
      return super.call();
    }
    checkSimulation();
    requireNoTarget("advice");
    require(simulation.sweep == null, "--sweep: not supported by advise; use simulate");
    require(options.out == null, "--out: advise writes no files");
    options.check();
    options.noControl = true; // one kind of workers at a time
    try (SparkSession spark = options.openSpark()) {
      LoadedProblem loaded = options.load(spark);
      out().println(loaded.inWords());
      print(loaded.notes());
      int asked = options.run.workers;
      Advice advice = advice(loaded);
      // A slow worker or a graph of the user's own may need all of them.
      boolean mayBeFewer =
          options.run.slowWorkers.isEmpty()
              && !spec.commandLine().getParseResult().hasMatchedOption("--topology");
      if (asked >= 2 * FEWER && mayBeFewer) {
        options.run.workers = asked / FEWER;
        LoadedProblem onFewer = options.load(spark);
        Advice fewer = advice(onFewer);
        boolean areEnough = fewer.seconds() < advice.seconds();
        options.run.workers = areEnough ? options.run.workers : asked;
        advice = areEnough ? fewer : advice;
        loaded = areEnough ? onFewer : loaded;
      }
      out().println();
      out().println(headline(advice, asked));
      out().println(advice.reason());
      if (advice.first().isEmpty()) {
        return ExitStatus.STOPPED_SHORT;
      }
      out().println();
      if (options.run.workers > 1 && options.run.slowWorkers.isEmpty()) {
        Sweep.Axis.SLOWNESS.set(SLOWER, options, simulation);
        out().println("With one worker five times slower: " + advice(loaded).inShort() + ".");
        options.run.slowWorkers = List.of();
      }
      Costs.Network network = simulation.costs().network();
      simulation.bandwidth = network.bandwidth() / 10;
      simulation.latency = network.latency() * 10;
      out().println("With a network ten times slower: " + advice(loaded).inShort() + ".");
      out().println();
      out()
          .println(
              "To train this way, run bin/triptych train with your data and " + advice.options());
      out().println("These times are simulated; see docs/simulation.md for their accuracy.");
    }
    return ExitStatus.OK;
  }

  private Advice advice(LoadedProblem loaded) {
    return Advice.of(runs(loaded));
  }

  private String headline(Advice advice, int asked) {
    int workers = options.run.workers;
    String enough =
        workers < asked ? " %d workers are faster than %d.".formatted(workers, asked) : "";
    return switch (advice.first().size()) {
          case 0 -> "No mode can be recommended.";
          case 1 -> "Use " + advice.first().get(0) + ".";
          default ->
              "Use " + String.join(" or ", advice.first()) + ": there is no clear difference.";
        }
        + enough;
  }
}
