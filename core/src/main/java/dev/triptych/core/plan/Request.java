package dev.triptych.core.plan;

import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.StepSize;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * What the user asked for. A null component is left to the planner, and an explicit one replaces
 * only itself.
 *
 * @param localPasses the most passes of the warm start of L-BFGS
 * @param aggregation of synchronous phases, by its option name
 * @param refinement whether L-BFGS follows mini-batch training
 */
public record Request(
    Method method,
    Rows rows,
    StepSettings steps,
    StepRules stepRules,
    Limits limits,
    @Nullable Integer localPasses,
    @Nullable Choice<String> aggregation,
    @Nullable Choice<Boolean> refinement,
    ValidationRequest validationRequest,
    Output output) {

  /** After three passes, L-BFGS progresses faster than local AdaGrad. */
  public static final int USUAL_LOCAL_PASSES = 3;

  /**
   * Who gets which rows.
   *
   * @param workers with the reason, because a graph or a checkpoint can also fix their number
   * @param minWorkers that the settings need where there is a worker per task slot; 0 for any
   *     number
   * @param replicas null if a setting refers to one worker per task slot
   * @param areShared whether fits of several modes read them. They are then shuffled and
   *     standardized, which suits every algorithm
   * @param isSpread whether training is spread over all executors, and keeps the messages of a
   *     network within one process, even if less would be faster
   */
  public record Rows(
      @Nullable Choice<Integer> workers,
      int minWorkers,
      @Nullable ReplicaRequest replicas,
      Balancing balancing,
      boolean areShared,
      boolean isSpread) {}

  /** How rows follow the speed of the workers. */
  public enum Balancing {
    /** Every worker keeps an equal share. */
    NONE,
    /** Shares start equal, and fast workers take over the rows of slow ones. */
    STEALING,
    /** Shares also start in proportion to the measured speeds, so the run is not repeatable. */
    BY_SPEED
  }

  /**
   * How the planner chooses steps.
   *
   * @param followServer whether they are those of an asynchronous parameter server in any mode
   * @param mayRaiseStepSize whether a given step size may have been tuned for another solver
   */
  public record StepRules(boolean followServer, boolean mayRaiseStepSize) {}

  /**
   * What the fit returns.
   *
   * @param streamsWeights whether a model that is too wide for the driver is saved from where it
   *     was trained
   * @param hasExactTrace whether each trace point has the exact objective and any validation loss.
   *     The fit then ends at its last point, without final phases
   * @param isScored whether the trace needs a held-out loss even where training does not, so that
   *     rows are held out whatever the epochs, and end only a model that can overfit
   * @param isTable whether the model is a distributed table, which executors can fill from the
   *     servers and convert to the labels' unit
   */
  public record Output(
      boolean streamsWeights, boolean hasExactTrace, boolean isScored, boolean isTable) {
    public static final Output MODEL = new Output(false, false, false, false);
    public static final Output TABLE = new Output(false, false, false, true);

    public Output streaming(boolean streams) {
      return new Output(streams, hasExactTrace, isScored, isTable);
    }
  }

  /** How to step; a batch size of 0 stands for all rows. */
  public record StepSettings(
      @Nullable Optimizer optimizer,
      @Nullable Double stepSize,
      StepSize.@Nullable Schedule schedule,
      @Nullable Integer batchSize) {
    /** Leaves everything to the planner. */
    public static final StepSettings NONE = new StepSettings(null, null, null, null);
  }

  /**
   * When to stop.
   *
   * @param lbfgs the iterations and the tolerance, explicit or default
   * @param target an objective that is low enough
   */
  public record Limits(
      @Nullable Choice<Double> epochs,
      double defaultEpochs,
      StopRule lbfgs,
      boolean areIterationsSet,
      boolean isToleranceSet,
      @Nullable Double target) {

    /** Returns true if L-BFGS is limited by iterations, which replace epochs and steps. */
    boolean countsIterations() {
      return lbfgs.maxIterations() < Integer.MAX_VALUE;
    }
  }

  /** Returns the same request with another algorithm and other safeguards. */
  public Request with(Method other, ValidationRequest asked) {
    return new Request(
        other, rows, steps, stepRules, limits, localPasses, aggregation, refinement, asked, output);
  }

  /** Returns the request without its steps and epochs. */
  Request withoutSteps() {
    Limits rest =
        new Limits(
            null,
            limits.defaultEpochs,
            limits.lbfgs,
            limits.areIterationsSet,
            limits.isToleranceSet,
            limits.target);
    return new Request(
        method,
        rows,
        StepSettings.NONE,
        stepRules,
        rest,
        localPasses,
        aggregation,
        refinement,
        validationRequest,
        output);
  }

  public @Nullable Choice<Integer> workers() {
    return rows.workers;
  }

  public @Nullable ReplicaRequest replicas() {
    return rows.replicas;
  }

  public boolean hasExactTrace() {
    return output.hasExactTrace;
  }

  /** Returns true if the run can be one of replicas. */
  boolean suitsReplicas() {
    Method.Family family = method.family();
    return rows.replicas != null
        && (family == Method.Family.SGD
            || family == Method.Family.SERVER
            || family.isAdaptiveGossip());
  }

  /** Returns the workers that a layout needs, or 0. A fit that may have replicas needs none. */
  public int requiredWorkers() {
    return rows.isSpread || rows.replicas == null || rows.replicas.conflict() != null
        ? rows.minWorkers
        : 0;
  }

  /** Returns the explicit or the default passes of the warm start. */
  int wantedLocalPasses() {
    return Objects.requireNonNullElse(localPasses, USUAL_LOCAL_PASSES);
  }

  /** Returns the algorithm for which optimizer, batch size and step size are chosen. */
  public Method stepMethod() {
    return stepRules.followServer
        ? new Method(Method.Family.SERVER, method.name(), false, 1)
        : method;
  }

  /** Returns the passes that the warm start may take. Explicit optimizers do not average. */
  public int maxLocalPasses() {
    return method.isLbfgs() && steps.optimizer() == null ? wantedLocalPasses() : 0;
  }

  /** Returns true if planning needs some rows, to tune the step size or to size messages. */
  public boolean needsSample() {
    return method.family().drawsMiniBatches() || maxLocalPasses() > 0;
  }

  /** Returns true if the weights go from the servers into a table, and never to the driver. */
  public boolean fillsTableFromServers(long numWeights) {
    return output.isTable
        && method.family().usesServers()
        && numWeights > CostModel.MAX_COLLECTED_WEIGHTS;
  }

  /** Returns true if the weights end on the driver, which can then convert and refine them. */
  boolean collectsWeights(long numWeights) {
    return !output.streamsWeights || numWeights <= CostModel.MAX_COLLECTED_WEIGHTS;
  }

  /**
   * Returns the statistics that planning or the preconditioner uses; those of features take much
   * memory.
   */
  public DataSummary.Statistics statistics(long numWeights) {
    if (!collectsWeights(numWeights)) {
      return DataSummary.Statistics.LABELS;
    } else if (method.isLbfgs() && !method.isModelParallel() && !rows.areShared) {
      return DataSummary.Statistics.ALL;
    }
    boolean mayStandardize = steps.stepSize() == null && steps.optimizer() == null;
    return mayStandardize || !CostModel.isWide((int) numWeights)
        ? DataSummary.Statistics.SCALES
        : DataSummary.Statistics.LABELS;
  }
}
