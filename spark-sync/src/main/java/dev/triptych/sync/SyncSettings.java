package dev.triptych.sync;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.OptionName;
import dev.triptych.core.Setting;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.plan.LbfgsPlan;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.checkpoint.Checkpoints;
import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/**
 * Settings of the synchronous trainer.
 *
 * @param run what all modes share
 * @param algorithm which gradients a step uses
 * @param aggregation how gradients become one
 * @param weightsWanted whether the run has to bring its final weights to the driver, where only
 *     {@link Aggregation#TREE} has them anyway
 * @param backupWorkers B: a step takes the first N − B mini-batches and drops the rest
 * @param localSteps optimizer steps of each worker between two averages, {@code local-sgd} only
 * @param localPasses in which workers train by themselves before {@code lbfgs} begins, with an
 *     optimizer that averages; 0 for none
 * @param stop when {@code lbfgs} stops, besides when the run's epochs are used up
 * @param checkpoints where and how often the run is saved, or null
 * @param resumeFrom checkpoint directory of a run to continue, or null
 * @param planned the start of {@code lbfgs}, or null if the trainer is to plan it
 */
public record SyncSettings(
    RunSettings run,
    Algorithm algorithm,
    Aggregation aggregation,
    boolean weightsWanted,
    int backupWorkers,
    int localSteps,
    int localPasses,
    StopRule stop,
    @Nullable Checkpoints checkpoints,
    @Nullable String resumeFrom,
    @Nullable LbfgsPlan planned)
    implements Serializable {
  /** MLlib's default for {@code tol}. */
  public static final double USUAL_TOLERANCE = 1e-6;

  /**
   * @throws InvalidInputException if these do not go together
   */
  public SyncSettings {
    check(algorithm, aggregation, backupWorkers, run.numWorkers(), run.batchSize());
    require(localSteps >= 1, "%s: expected at least 1, got %s", Setting.LOCAL_STEPS, localSteps);
    if (localPasses > 0 && !run.optimizer().averages()) {
      throw new IllegalArgumentException(run.optimizer().name() + " does not average its weights");
    }
  }

  /**
   * Whether these go together.
   *
   * @throws InvalidInputException if they do not
   */
  public static void check(
      Algorithm algorithm,
      Aggregation aggregation,
      int backupWorkers,
      int numWorkers,
      int batchSize) {
    boolean fits =
        algorithm.isStepwise()
            || (algorithm.searchesLines() && aggregation == Aggregation.ALL_REDUCE);
    require(
        aggregation == Aggregation.TREE || fits,
        "%s %s: %s %s requires %s",
        Setting.AGGREGATION,
        aggregation.optionName(),
        Setting.SYNC_ALGORITHM,
        algorithm.optionName(),
        algorithm.searchesLines() ? "tree and all-reduce" : "tree");
    require(
        backupWorkers >= 0 && backupWorkers < numWorkers,
        "%s: expected fewer than the %d workers, got %d",
        Setting.BACKUP_WORKERS,
        numWorkers,
        backupWorkers);
    require(
        backupWorkers == 0 || aggregation != Aggregation.TREE,
        "%s: a Spark stage waits for its slowest task; choose %s reduce-scatter or all-reduce",
        Setting.BACKUP_WORKERS,
        Setting.AGGREGATION);
    require(
        backupWorkers == 0 || (algorithm == Algorithm.SGD && batchSize != 0),
        "%s: only mini-batches can be dropped; choose %s sgd and a %s above 0",
        Setting.BACKUP_WORKERS,
        Setting.SYNC_ALGORITHM,
        Setting.BATCH);
  }

  /** With MLlib's tolerance. */
  public SyncSettings(RunSettings run, Algorithm algorithm) {
    this(run, algorithm, USUAL_TOLERANCE);
  }

  /** Through the driver, for as long as the run's epochs last. */
  public SyncSettings(RunSettings run, Algorithm algorithm, double tolerance) {
    this(run, algorithm, new StopRule(Integer.MAX_VALUE, tolerance));
  }

  /** Through the driver. */
  public SyncSettings(RunSettings run, Algorithm algorithm, StopRule stop) {
    this(run, algorithm, Aggregation.TREE, true, 0, 1, 0, stop, null, null, null);
  }

  /** Returns the same with another aggregation. */
  public SyncSettings with(Aggregation other) {
    return copy(other, weightsWanted, checkpoints, resumeFrom);
  }

  /** Returns the same for a run that leaves its final weights where they are. */
  public SyncSettings withoutWeights() {
    return copy(aggregation, false, checkpoints, resumeFrom);
  }

  /** Returns these settings with checkpoints to write and to resume from; either may be null. */
  public SyncSettings withDurability(@Nullable Checkpoints saving, @Nullable String resumingFrom) {
    return copy(aggregation, weightsWanted, saving, resumingFrom);
  }

  private SyncSettings copy(
      Aggregation how, boolean wanted, @Nullable Checkpoints saving, @Nullable String from) {
    return new SyncSettings(
        run,
        algorithm,
        how,
        wanted,
        backupWorkers,
        localSteps,
        localPasses,
        stop,
        saving,
        from,
        planned);
  }

  /** Returns the folder that holds this mode's checkpoints within a checkpoint directory. */
  public static String checkpointFolder(String directory) {
    return directory + "/sync";
  }

  /** Whether every step looks at all examples. */
  public boolean isFullBatch() {
    return !algorithm.drawsMiniBatches() || run.batchSize() == 0;
  }

  /** Which examples one step looks at. */
  public enum Algorithm implements OptionName {
    /** Full-batch gradient descent: all examples of all workers. */
    GD,
    /** Mini-batch SGD: {@code batchSize} examples of every worker. */
    SGD,
    /** Full-batch gradient descent that looks for its step size. */
    GD_LINE_SEARCH,
    /** Steps of each worker by itself, then an average of the weights. */
    LOCAL_SGD,
    /** Mini-batch gradients with their variance reduced by full ones. */
    SVRG,
    /** L-BFGS: all examples, and a line search for the step. */
    LBFGS;

    /** Whether it is one optimizer step per gradient, and needs nothing else. */
    public boolean isStepwise() {
      return this == GD || this == SGD;
    }

    /** Whether its steps look at mini-batches. */
    public boolean drawsMiniBatches() {
      return this == SGD || this == LOCAL_SGD || this == SVRG;
    }

    /** Whether it needs no step size. */
    public boolean searchesLines() {
      return this == GD_LINE_SEARCH || this == LBFGS;
    }
  }

  /** How the gradients of a step become one. */
  public enum Aggregation implements OptionName {
    /** Spark's tasks send their sums to the driver, which has the weights and broadcasts them. */
    TREE,
    /**
     * Tasks that stay add up their gradients among each other; each updates a slice of the weights,
     * with the optimizer's state of that slice, and all gather the slices.
     */
    REDUCE_SCATTER,
    /**
     * Tasks that stay add up their gradients among each other; each has all weights and the whole
     * state of the optimizer.
     */
    ALL_REDUCE
  }

  /** What the workers of a synchronous run divide among themselves. */
  public enum Parallelism implements OptionName {
    /** The rows; workers exchange gradients. See {@link SyncTrainer}. */
    DATA,
    /** The columns and their weights; workers exchange scores. See {@link ModelParallelTrainer}. */
    MODEL
  }
}
