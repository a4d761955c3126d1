package dev.triptych.core.plan;

import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.PoissonLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Model;
import dev.triptych.core.optimizer.Optimizer;
import org.jspecify.annotations.Nullable;

/**
 * What follows the main run: L-BFGS either refines its weights or only checks them. The decrease
 * that L-BFGS achieves is a lower bound on the suboptimality, so a converged run causes no warning.
 *
 * @param refinement whether synchronous L-BFGS continues from the main run's weights
 * @param stop the rule of the refinement, which is that of a synchronous fit
 * @param aggregation of refinement and check
 * @param prunes whether the zeros of an L1 penalty are restored where no refinement has done so
 * @param fitsIntercept whether Newton steps on the intercept alone end the fit
 * @param selectsRank whether the weakest factors are dropped if that lowers the validation loss
 * @param checksByLbfgs whether a few passes, which are discarded, look for a lower objective where
 *     no refinement has converged; otherwise only the trace is examined
 * @param isBadlyScaled whether the features need a standardization that the model is too wide for
 */
public record Finish(
    Choice<Boolean> refinement,
    StopRule stop,
    Choice<String> aggregation,
    boolean prunes,
    boolean fitsIntercept,
    boolean selectsRank,
    boolean checksByLbfgs,
    boolean isBadlyScaled) {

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
      Optimizer optimizer,
      MainRun main,
      boolean hasTrainedStart) {
    Request request = safeguards.request();
    boolean isLong = CostModel.isLongPass(work.data().numStored());
    double iteration = CostModel.LBFGS_WEIGHT * work.numWeights();
    boolean isCheap =
        iteration <= CostModel.LONG_PASS && !(isLong && CostModel.isWide(work.numWeights()));
    boolean fitsDriver = minDriverBytes(work.numWeights()) < (double) resources.driverHeapBytes();
    boolean fitsExecutors =
        minTaskBytes(work.numWeights()) * resources.slotsPerExecutor()
            < (double) resources.executorHeapBytes();
    // Replicas can level off above the optimum, so their trace is no substitute for L-BFGS.
    boolean needsLbfgs = work.isConvex() && work.data().layout().replicasOf(request) != null;

    Choice<Boolean> refinement;
    String obstacle = obstacle(request, work, optimizer);
    if (obstacle != null) {
      refinement = new Choice<>(false, obstacle);
    } else if (request.refinement() != null) {
      refinement = new Choice<>(true, Choice.SET);
    } else if (!fitsDriver || !fitsExecutors) {
      refinement =
          Choice.of(false, "too many weights for the %s", fitsDriver ? "executors" : "driver");
    } else {
      refinement =
          new Choice<>(
              true,
              validation != null
                  ? "kept only if it lowers the validation loss"
                  : "mini-batches end above the optimum");
    }
    boolean hasVectorRows = work.family().rows().hasFeaturesAndLabels();
    // Pruning needs several dense copies of the model on the driver.
    boolean prunes =
        !request.method().isLbfgs()
            && work.isConvex()
            && work.objective().regularizer().l1() > 0
            && (isCheap || !request.method().isModelParallel())
            && (!request.has(Request.Option.STREAMED_WEIGHTS)
                || work.numWeights() <= CostModel.MAX_COLLECTED_WEIGHTS);
    return new Finish(
        refinement,
        main.lbfgs(),
        Messages.aggregation(safeguards, validation, true, work, resources),
        prunes,
        obstacle == null
            && work.objective().prior() == null
            && hasCanonicalIntercept(work.objective().model()),
        // It rotates the factors, away from those that an initial model has for other IDs.
        work.family().canDropFactors() && validation != null && !hasTrainedStart,
        (isCheap
                || (needsLbfgs
                    && fitsDriver
                    && fitsExecutors
                    && work.numWeights() <= CostModel.MAX_COLLECTED_WEIGHTS))
            && hasVectorRows
            && !request.method().isSharded(),
        !request.method().isLbfgs() && hasVectorRows && Preparation.isOutOfReach(work));
  }

  /** L-BFGS may take a quarter of the driver's heap. */
  static double minDriverBytes(double numWeights) {
    return 4 * (CostModel.LBFGS_VECTORS + 1) * Double.BYTES * numWeights;
  }

  /** A task's gradient, its two serialized forms and the weights may take half of the heap. */
  private static double minTaskBytes(double numWeights) {
    return 2 * 4 * Double.BYTES * numWeights;
  }

  /** With these losses, the intercept's gradient is the predicted total minus the observed one. */
  private static boolean hasCanonicalIntercept(Model model) {
    ModelFamily family = ModelFamily.of(model);
    Loss loss = family.scoreLoss();
    return family.has(ModelFamily.Trait.LINEAR)
        && model.hasIntercepts()
        && (loss instanceof LogisticLoss
            || loss instanceof PoissonLoss
            || loss instanceof SquaredLoss);
  }

  private static @Nullable String obstacle(Request request, Workload work, Optimizer optimizer) {
    if (request.method().isLbfgs()) {
      return "the main run is L-BFGS";
    } else if (request.isTimed()) {
      return "comparisons time each mode alone";
    } else if (!work.isConvex()) {
      return "the model is not convex";
    } else if (work.numWeights() > CostModel.MAX_COLLECTED_WEIGHTS) {
      return "too many weights for the driver";
    } else if (request.limits().target() != null) {
      return "a target is set";
    } else if (request.refinement() != null) {
      return request.refinement().value() ? null : request.refinement().reason();
    } else if (request.limits().epochs() != null) {
      return "epochs are set";
    } else if (request.steps().optimizer() != null) {
      return "an optimizer is set";
    }
    return optimizer.averages() ? null : "this algorithm runs alone by default";
  }
}
