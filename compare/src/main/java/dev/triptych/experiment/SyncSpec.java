package dev.triptych.experiment;

import dev.triptych.core.training.RunSettings;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.Parallelism;
import dev.triptych.sync.SyncSettings;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The settings of sync mode.
 *
 * @param aggregation null for the default
 * @param tolerance null for the default
 * @param parallelisms one for a training; a comparison runs each
 * @param localPasses null for the default
 * @param mayRefine whether L-BFGS may finish a training in another mode
 */
public record SyncSpec(
    SyncSettings.Algorithm algorithm,
    @Nullable Aggregation aggregation,
    int backupWorkers,
    int localSteps,
    @Nullable Double tolerance,
    List<Parallelism> parallelisms,
    @Nullable Integer localPasses,
    boolean mayRefine) {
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
    return isRace && algorithm == SyncSettings.Algorithm.LBFGS
        ? List.of(Aggregation.TREE, Aggregation.ALL_REDUCE)
        : List.of(Aggregation.TREE);
  }

  double effectiveTolerance() {
    return Objects.requireNonNullElse(tolerance, SyncSettings.USUAL_TOLERANCE);
  }

  SyncSettings settings(RunSettings run, Variant variant) {
    return new SyncSettings(run, algorithm(variant), effectiveTolerance())
        .with(Objects.requireNonNullElse(variant.aggregation(), Aggregation.TREE))
        .withSteps(backupWorkers, localSteps);
  }

  SyncSettings.Algorithm algorithm(Variant variant) {
    return variant.isExtra() ? SyncSettings.Algorithm.SGD : algorithm;
  }

  SyncSpec with(Parallelism only) {
    return new SyncSpec(
        algorithm,
        aggregation,
        backupWorkers,
        localSteps,
        tolerance,
        List.of(only),
        localPasses,
        mayRefine);
  }
}
