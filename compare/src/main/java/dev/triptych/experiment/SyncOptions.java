package dev.triptych.experiment;

import static dev.triptych.core.InvalidInputException.require;
import static dev.triptych.experiment.Mode.SYNC;
import static dev.triptych.experiment.Scope.Role.VARIANTS;

import dev.triptych.core.training.RunSettings;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.ModelParallelTrainer;
import dev.triptych.sync.Parallelism;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncSettings.Algorithm;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options of the synchronous mode. */
public final class SyncOptions extends OptionGroup {
  @Scope(modes = SYNC, param = "syncAlgorithm")
  @Option(
      names = "--sync-algorithm",
      paramLabel = "NAME",
      description =
          "lbfgs (L-BFGS, see --local-passes), gd (full-batch gradient descent),"
              + " gd-line-search (gd with line search), sgd (mini-batch SGD), local-sgd (averages"
              + " weights every --local-steps) or svrg (variance-reduced SGD) (default: lbfgs;"
              + " sgd with --optimizer, and when train has enough rows for fm, mf or mlp).")
  public Algorithm algorithm = Algorithm.LBFGS;

  @Scope(role = VARIANTS, modes = SYNC, param = "syncParallelism")
  @Option(
      names = "--parallelism",
      split = ",",
      paramLabel = "KIND",
      description =
          "data (workers hold rows and exchange gradients) or model (workers hold columns and"
              + " exchange scores; for linear and softmax models with many more features than"
              + " rows); compare accepts both (default: data).")
  public List<Parallelism> parallelisms = List.of(Parallelism.DATA);

  @Scope(role = VARIANTS, modes = SYNC, param = "aggregation")
  @Option(
      names = "--aggregation",
      paramLabel = "NAME",
      description =
          "Gradient aggregation: tree (a Spark job per step), reduce-scatter (long-running"
              + " tasks that each update a slice of the weights; for gd and sgd) or all-reduce"
              + " (long-running tasks that each hold all weights; for gd, sgd and lbfgs). The"
              + " last two keep model-sized data off the driver (default: as planned; see train --explain).")
  @Nullable Aggregation aggregation;

  @Scope(modes = SYNC, commandLineOnly = true)
  @Option(
      names = "--backup-workers",
      paramLabel = "B",
      description =
          "Drop the B slowest mini-batches of each step; requires reduce-scatter or"
              + " all-reduce (default: ${DEFAULT-VALUE}).")
  public int backupWorkers = 0;

  @Scope(modes = SYNC)
  @Option(
      names = "--tolerance",
      paramLabel = "TOL",
      description =
          "Convergence tolerance, relative to the objective: for lbfgs, like MLlib's tol (default: 1e-6),"
              + " and for train in async and gossip modes without --epochs (default: 0.001 on large data).")
  @Nullable Double tolerance;

  @Scope(modes = SYNC, param = "localPasses")
  @Option(
      names = "--local-passes",
      paramLabel = "K",
      description =
          "Maximum passes of local AdaGrad that warm-start lbfgs (default: 3, or none where train"
              + " would have to shuffle large data for them).")
  @Nullable Integer localPasses;

  @Option(
      names = "--no-refinement",
      fallbackValue = "true",
      description =
          "train: do not finish a linear or softmax model of async or gossip mode with synchronous L-BFGS.")
  boolean noRefinement;

  /** Refuses what cannot work. */
  public void check(RunOptions run) {
    require(
        effectiveTolerance() >= 0 && effectiveTolerance() < 1,
        "--tolerance: expected a number from 0 to below 1, got %s",
        effectiveTolerance());
    require(
        localPasses == null || localPasses >= 0,
        "--local-passes: expected 0 or more, got %d",
        localPasses);
    OptionValues.requireDistinct("--parallelism", parallelisms);
    int batch = run.batch == null ? 1 : run.batch;
    SyncSettings.check(
        algorithm,
        aggregation == null ? Aggregation.TREE : aggregation,
        backupWorkers,
        run.workers,
        batch);
  }

  /** Refuses what model parallelism cannot do, if it was asked for. */
  public void checkParallelism(boolean isUsed, boolean hasCheckpoints) {
    if (parallelisms.contains(Parallelism.MODEL)) {
      require(isUsed, "--parallelism model: applies only to sync mode; add sync to --modes");
      ModelParallelTrainer.check(algorithm, backupWorkers, hasCheckpoints);
      require(
          aggregation == null || aggregation == Aggregation.ALL_REDUCE || parallelisms.size() > 1,
          "--parallelism model: scores are always summed by all-reduce; remove --aggregation");
    }
  }

  boolean has(Parallelism parallelism) {
    return parallelisms.contains(parallelism);
  }

  /**
   * Returns the data-parallel aggregations. A simulated or checkpointed race adds all-reduce, which
   * shows the cost of Spark jobs.
   */
  List<Aggregation> aggregations(boolean isRace) {
    if (aggregation != null) {
      return List.of(aggregation);
    }
    return isRace && algorithm == Algorithm.LBFGS
        ? List.of(Aggregation.TREE, Aggregation.ALL_REDUCE)
        : List.of(Aggregation.TREE);
  }

  double effectiveTolerance() {
    return Objects.requireNonNullElse(tolerance, SyncSettings.USUAL_TOLERANCE);
  }

  SyncSettings settings(RunSettings run, Variant variant, int localSteps) {
    return new SyncSettings(run, algorithm(variant), effectiveTolerance())
        .with(Objects.requireNonNullElse(variant.aggregation(), Aggregation.TREE))
        .withSteps(backupWorkers, localSteps);
  }

  Algorithm algorithm(Variant variant) {
    return variant.isExtra() ? Algorithm.SGD : algorithm;
  }
}
