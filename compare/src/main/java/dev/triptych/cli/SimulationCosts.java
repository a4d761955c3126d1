package dev.triptych.cli;

import dev.triptych.core.training.RunStoppedException;
import dev.triptych.core.virtual.Calibration;
import dev.triptych.core.virtual.Costs;
import dev.triptych.experiment.Experiment;
import dev.triptych.experiment.ExperimentRunner;
import dev.triptych.experiment.LoadedProblem;
import dev.triptych.experiment.ResultSink;
import dev.triptych.report.RunsFile;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;

/**
 * Fits the costs of a simulation to its problem, and tells the user where they come from.
 *
 * @param makesRuns whether to calibrate with real runs, instead of using the given calibration
 */
record SimulationCosts(Subcommand command, boolean makesRuns) {
  private static final Duration BUDGET = Duration.ofSeconds(30);
  private static final int MAX_WORKERS = 8;

  /** Returns the experiment with the costs to simulate it with. */
  Experiment apply(ExperimentRunner runner, Experiment experiment, LoadedProblem loaded)
      throws IOException {
    Costs costs = Objects.requireNonNull(experiment.simulated());
    long numWeights = loaded.objective().model().numParameters();
    Calibration found = makesRuns ? measure(runner, experiment, costs) : costs.calibration();
    // The real runs may have had a sample, with fewer users or features.
    if (found == null || (!makesRuns && found.numWeights() != numWeights)) {
      command
          .out()
          .println(
              "Costs: not calibrated on this problem, so times tend to be too short; "
                  + (makesRuns
                      ? "no real run with two task slots finished in %d s"
                          .formatted(BUDGET.toSeconds())
                      : "--calibrate makes short real runs"));
      return experiment.withCosts(costs.calibrated(null));
    }
    command
        .out()
        .println("Costs: calibrated for the plans " + String.join(", ", found.plans().keySet()));
    return experiment.withCosts(costs.calibrated(new Calibration(numWeights, found.plans())));
  }

  private static @Nullable Calibration measure(
      ExperimentRunner outer, Experiment simulation, Costs costs) throws IOException {
    int slots = outer.awaitSlots(simulation, MAX_WORKERS);
    if (slots < 2) {
      return null;
    }
    int workers = Math.max(2, Math.min(simulation.workers(), Math.min(slots, MAX_WORKERS)));
    Experiment real = simulation.real(workers, BUDGET);
    ExperimentRunner runner = ConsoleProgress.runner(outer.spark(), BUDGET);
    runner.progress().announce("calibrating with real runs on %d workers".formatted(workers));
    try (LoadedProblem loaded = runner.load(real)) {
      RunsFile file = runner.run(real, loaded, ResultSink.NONE);
      JavaSparkContext spark = JavaSparkContext.fromSparkContext(outer.spark().sparkContext());
      Costs here =
          costs.with(Measurement.network(spark, NetworkProbe.hosts(loaded.data().blocks())));
      // Within one process, messages cross no sockets.
      return new Calibrator(
              file, loaded.objective().model(), here.calibrated(null), !spark.isLocal())
          .calibration();
    } catch (RunStoppedException e) {
      return null;
    }
  }
}
