package dev.triptych.cli;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.async.train.Durability;
import dev.triptych.async.train.Transport;
import dev.triptych.core.virtual.Costs;
import dev.triptych.report.RunsFile;
import dev.triptych.report.SweepReport;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import org.apache.spark.SparkContext;
import org.apache.spark.sql.SparkSession;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/**
 * The comparison on a cluster that is not there: gradients and messages are real, time is made up
 * from what things cost.
 */
@Command(name = "simulate", description = "Compare the modes on a simulated cluster.")
class SimulateCommand extends CompareCommand {
  @Mixin final SimulationOptions simulation = new SimulationOptions();

  SimulateCommand() {
    options.noWeights = true;
    options.run.isSimulated = true;
  }

  /** Refuses what cannot be simulated, before Spark starts. */
  final void checkSimulation() {
    require(
        !options.modes.contains(Mode.MLLIB),
        "--modes mllib: only Triptych's modes can be simulated");
    require(
        options.async.transports.equals(List.of(Transport.SOCKET)),
        "--transport: shared memory cannot be simulated; expected socket");
    require(options.sync.backupWorkers == 0, "--backup-workers: cannot be simulated");
    require(
        options.async.servers == null
            && options.async.deployment == null
            && options.async.durability().equals(Durability.none()),
        "--servers, --deployment, --replicas, --checkpoint-dir, --resume: a simulation has no real"
            + " servers and is not saved");
    Costs unused = simulation.costs();
  }

  @Override
  public Integer call() throws IOException {
    checkSimulation();
    return simulation.sweep == null || options.helpAll ? super.call() : sweep(simulation.sweep);
  }

  private int sweep(Sweep sweep) throws IOException {
    requireNoTarget("--sweep");
    options.check();
    try (ResultFolder folder = ResultFolder.claim(options.out, options.spark.settings.conf());
        SparkSession spark = options.openSpark()) {
      SweepReport report = null;
      LoadedProblem loaded = null;
      for (double value : sweep.values()) {
        sweep.axis().set(value, options, simulation);
        if (loaded == null || sweep.axis() == Sweep.Axis.WORKERS) {
          loaded = options.load(spark);
        }
        if (report == null) {
          print(loaded.notes());
          report = new SweepReport(title(loaded, sweep), sweep.axis().words);
        }
        report.add(value, runs(loaded));
      }
      SweepReport done = Objects.requireNonNull(report);
      out().println();
      out().println(done.inWords());
      out().println();
      String page = done.write(folder.local()).getFileName().toString();
      folder.publish();
      out().println("Picture: " + folder.shown(page));
    }
    return ExitStatus.OK;
  }

  /** What others say of 1 % of the way to the optimum a target would make wrong. */
  final void requireNoTarget(String what) {
    require(
        options.run.target == null,
        "--target: not supported by %s, which uses 1%% relative suboptimality",
        what);
  }

  private String title(LoadedProblem loaded, Sweep sweep) {
    return sweep.axis() == Sweep.Axis.WORKERS
        ? loaded.inWords()
        : loaded.inWords() + "; " + options.run.workers + " workers";
  }

  @Override
  Trainers trainers() {
    return Trainers.simulated(simulation.costs());
  }

  @Override
  RunsFile.Environment environment(SparkContext spark) {
    Costs.Network network = simulation.costs().network();
    return RunsFile.Environment.simulated(
        options.run.workers, network.bandwidth() * Byte.SIZE, network.latency());
  }
}
