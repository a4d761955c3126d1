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
 * @param workers with the reason, because a graph or a checkpoint can also fix their number
 * @param localPasses the most passes of the warm start of L-BFGS
 * @param aggregation of synchronous phases, by its option name
 * @param refinement whether L-BFGS follows mini-batch training
 * @param replicas null if a setting refers to one worker per task slot
 * @param minWorkers that the settings need where there is a worker per task slot; 0 for any number
 */
public record Request(
    FrontEnd frontEnd,
    Method method,
    @Nullable Choice<Integer> workers,
    StepSettings steps,
    Limits limits,
    @Nullable Integer localPasses,
    @Nullable String aggregation,
    @Nullable Choice<Boolean> refinement,
    Generalization generalization,
    @Nullable ReplicaRequest replicas,
    int minWorkers) {

  /** Who asks. Front ends differ only in their defaults, and in whether runs are timed. */
  public enum FrontEnd {
    /** Has no warm start, so that {@code maxIter} means what it does in MLlib. */
    ESTIMATOR(0),
    TRAIN(3),
    COMPARE(3),
    /** A comparison in which all modes take the steps of an asynchronous parameter server. */
    SAME_OPTIMIZER(3),
    SIMULATE(3);

    /** After three passes, L-BFGS progresses faster than local AdaGrad. */
    public final int localPasses;

    FrontEnd(int localPasses) {
      this.localPasses = localPasses;
    }

    /** Returns true if runs share their data and start, and end where the comparison says. */
    public boolean isTimed() {
      return this != ESTIMATOR && this != TRAIN;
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
      @Nullable Double epochs,
      double defaultEpochs,
      StopRule lbfgs,
      boolean isToleranceSet,
      @Nullable Double target) {}

  /** Returns the same request with another algorithm and other safeguards. */
  public Request with(Method other, Generalization asked) {
    return new Request(
        frontEnd,
        other,
        workers,
        steps,
        limits,
        localPasses,
        aggregation,
        refinement,
        asked,
        replicas,
        minWorkers);
  }

  Request with(StepSettings otherSteps, Limits otherLimits) {
    return new Request(
        frontEnd,
        method,
        workers,
        otherSteps,
        otherLimits,
        localPasses,
        aggregation,
        refinement,
        generalization,
        replicas,
        minWorkers);
  }

  /** Default fits need no number of workers, whoever asks for them. */
  public LayoutNeeds layoutNeeds() {
    boolean refersToWorkers = replicas == null || replicas.conflict() != null;
    return new LayoutNeeds(
        frontEnd.isTimed() || refersToWorkers ? minWorkers : 0,
        frontEnd.isTimed(),
        frontEnd != FrontEnd.ESTIMATOR);
  }

  /** Returns the explicit or the default passes of the warm start. */
  int wantedLocalPasses() {
    return Objects.requireNonNullElse(localPasses, frontEnd.localPasses);
  }

  /** Returns the algorithm for which optimizer, batch size and step size are chosen. */
  Method stepMethod() {
    return frontEnd == FrontEnd.SAME_OPTIMIZER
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

  /**
   * Returns the statistics that planning or the preconditioner uses; those of features take much
   * memory.
   */
  public DataSummary.Statistics statistics(long numWeights) {
    if (numWeights > CostModel.MAX_COLLECTED_WEIGHTS) {
      return DataSummary.Statistics.LABELS;
    } else if (method.isLbfgs() && !method.isModelParallel() && !frontEnd.isTimed()) {
      return DataSummary.Statistics.ALL;
    }
    boolean mayStandardize = steps.stepSize() == null && steps.optimizer() == null;
    return mayStandardize || !CostModel.isWide((int) numWeights)
        ? DataSummary.Statistics.SCALES
        : DataSummary.Statistics.LABELS;
  }

  /**
   * What a layout must allow for, besides the data, the resources and the settings.
   *
   * @param minWorkers that settings such as a graph or a straggler can refer to; 0 for any number
   * @param isShared whether the training steps of several modes are timed on the same machines
   * @param keepsUnusedFeatures whether features that never occur have weights
   */
  public record LayoutNeeds(int minWorkers, boolean isShared, boolean keepsUnusedFeatures) {}
}
