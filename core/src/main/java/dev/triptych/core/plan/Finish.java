package dev.triptych.core.plan;

import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.PoissonLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.training.Steps;
import org.jspecify.annotations.Nullable;

/**
 * What follows the main run: L-BFGS either refines its weights or only checks them. The decrease
 * that L-BFGS achieves is a lower bound on the suboptimality, so a converged run causes no warning.
 *
 * @param refinement whether synchronous L-BFGS continues from the main run's weights, under the
 *     rule of a synchronous fit
 * @param aggregation of refinement and check
 * @param transposes whether the refinement reads a copy of the rows in column order
 * @param prunes whether the zeros of an L1 penalty are restored where no refinement has done so
 * @param fitsIntercept whether Newton steps on the intercept alone end the fit
 * @param selectsRank whether the weakest factors are dropped if that lowers the validation loss
 * @param triesLinear whether the {@link LinearPart} replaces a model that is not clearly better
 * @param checksByLbfgs whether a few passes, which are discarded, look for a lower objective where
 *     no refinement has converged; otherwise only the trace is examined
 */
public record Finish(
    Choice<Boolean> refinement,
    Choice<String> aggregation,
    boolean transposes,
    boolean prunes,
    boolean fitsIntercept,
    boolean selectsRank,
    boolean triesLinear,
    boolean checksByLbfgs) {

  /** The relative decrease of the objective that the check of an unrefined run looks for. */
  public static final double MIN_GAIN = 0.005;

  /** Passes of L-BFGS that show whether an unrefined run is far from the minimum. */
  public static final int CHECK_PASSES = 6;

  /** Ends a refinement that never meets its tolerance. */
  public static final int MAX_PASSES = MainRun.MAX_LBFGS_PASSES;

  static Finish of(
      Safeguards safeguards,
      @Nullable ValidationPlan validation,
      Workload work,
      Resources resources,
      Steps steps,
      boolean hasTrainedStart) {
    Request request = safeguards.request();
    String obstacle = obstacle(request, work, steps.inner().optimizer());
    boolean hasVectorRows = work.family().rows().hasFeaturesAndLabels();
    return new Finish(
        obstacle != null
            ? new Choice<>(false, obstacle)
            : refinement(request, validation != null, work, resources),
        Messages.aggregation(safeguards, validation, true, work, resources),
        CostModel.isLongPass(work.data().numStored())
            && Preparation.repaysColumnOrder(request, work.objective(), work.data()),
        prunes(request, work),
        obstacle == null && work.objective().prior() == null && hasCanonicalIntercept(work),
        // It rotates the factors, away from those that an initial model has for other IDs.
        work.family().canDropFactors() && validation != null && !hasTrainedStart,
        validation != null && !hasTrainedStart && triesLinear(safeguards, work),
        hasVectorRows
            && !request.method().isSharded()
            && isCheckWorthwhile(request, work, resources, steps));
  }

  /** A user who sets the epochs, the optimizer or an L2 penalty gets the weights that they give. */
  private static boolean triesLinear(Safeguards safeguards, Workload work) {
    Request request = safeguards.request();
    LinearPart part = work.family().linearPart();
    return part != null
        && part.canCompete(work.data())
        && !request.fillsTableFromServers(work.numWeights())
        && request.collectsWeights(work.numWeights())
        && safeguards.smoothsSteps()
        && request.limits().epochs() == null
        && request.validationRequest().rules() == ValidationRequest.Rules.CURRENT
        && !work.objective().hasPenalty();
  }

  /** Without an obstacle, L-BFGS refines if the user asks for it or it fits the heaps. */
  private static Choice<Boolean> refinement(
      Request request, boolean isValidated, Workload work, Resources resources) {
    String tooSmall = tooSmallForLbfgs(work, resources);
    if (request.refinement() != null) {
      return new Choice<>(true, Choice.SET);
    } else if (tooSmall != null) {
      return new Choice<>(false, "too many weights for the " + tooSmall);
    }
    return new Choice<>(
        true,
        isValidated
            ? "kept only if it lowers the validation loss"
            : "mini-batches end above the optimum");
  }

  /** Pruning needs several dense copies of the model on the driver. */
  private static boolean prunes(Request request, Workload work) {
    return !request.method().isLbfgs()
        && work.isConvex()
        && work.objective().regularizer().l1() > 0
        && (isLbfgsCheap(work) || !request.method().isModelParallel())
        && request.collectsWeights(work.numWeights());
  }

  /**
   * L-BFGS checks a run if that is cheap. The mean of local steps can level off above the optimum,
   * which no trace shows, so it checks those wherever it fits.
   */
  private static boolean isCheckWorthwhile(
      Request request, Workload work, Resources resources, Steps steps) {
    return isLbfgsCheap(work)
        || (work.isConvex()
            && steps.local().sendsChanges()
            && tooSmallForLbfgs(work, resources) == null
            && request.collectsWeights(work.numWeights()));
  }

  private static boolean isLbfgsCheap(Workload work) {
    return CostModel.LBFGS_WEIGHT * work.numWeights() <= CostModel.LONG_PASS
        && !(CostModel.isLongPass(work.data().numStored()) && CostModel.isWide(work.numWeights()));
  }

  /** Returns the processes whose heap has no room for L-BFGS, or null. */
  private static @Nullable String tooSmallForLbfgs(Workload work, Resources resources) {
    if (minDriverBytes(work.numWeights()) >= (double) resources.driverHeapBytes()) {
      return "driver";
    }
    // A task's gradient, its two serialized forms and the weights may take half of the heap.
    double ofTasks = 2.0 * 4 * Double.BYTES * work.numWeights() * resources.slotsPerExecutor();
    return ofTasks >= (double) resources.executorHeapBytes() ? "executors" : null;
  }

  /** L-BFGS may take a quarter of the driver's heap. */
  static double minDriverBytes(double numWeights) {
    return 4 * (CostModel.LBFGS_VECTORS + 1) * Double.BYTES * numWeights;
  }

  /** With these losses, the intercept's gradient is the predicted total minus the observed one. */
  private static boolean hasCanonicalIntercept(Workload work) {
    Loss loss = work.family().scoreLoss();
    return work.family().has(ModelFamily.Trait.LINEAR)
        && work.objective().model().hasIntercepts()
        && (loss instanceof LogisticLoss
            || loss instanceof PoissonLoss
            || loss instanceof SquaredLoss);
  }

  private static @Nullable String obstacle(Request request, Workload work, Optimizer optimizer) {
    if (request.method().isLbfgs()) {
      return "the main run is L-BFGS";

    } else if (request.refinement() != null && !request.refinement().value()) {
      return request.refinement().reason();
    } else if (!work.isConvex()) {
      return "the model is not convex";
    } else if (!request.collectsWeights(work.numWeights())) {
      return "too many weights for the driver";
    } else if (request.limits().target() != null) {
      return "a target is set";
    } else if (request.refinement() != null) {
      return null;
    } else if (request.limits().epochs() != null) {
      return "epochs are set";
    } else if (request.steps().optimizer() != null) {
      return "an optimizer is set";
    }
    return optimizer.averages() ? null : "this algorithm runs alone by default";
  }
}
