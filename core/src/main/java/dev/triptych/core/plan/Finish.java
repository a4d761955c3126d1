package dev.triptych.core.plan;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.PoissonLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Curvature;
import dev.triptych.core.model.Model;
import dev.triptych.core.optimizer.Optimizer;
import org.jspecify.annotations.Nullable;

/**
 * What follows the main run: L-BFGS either refines its weights or only checks them. The decrease
 * that L-BFGS achieves is a lower bound on the suboptimality, so a converged run causes no warning.
 *
 * @param stop the rule of the refinement; its first passes may be a trial
 * @param aggregation of refinement and check
 * @param prunes whether the zeros of an L1 penalty are restored where no refinement has done so
 * @param fitsIntercept whether Newton steps on the intercept alone end the fit
 * @param selectsRank whether the weakest factors are dropped if that lowers the validation loss
 * @param checksByLbfgs whether a few passes, which are discarded, look for a lower objective where
 *     no refinement has converged; otherwise only the trace is examined
 * @param isBadlyScaled whether the features need a standardization that the model is too wide for
 */
public record Finish(
    Choice<Refinement> refinement,
    StopRule stop,
    Choice<String> aggregation,
    boolean prunes,
    boolean fitsIntercept,
    boolean selectsRank,
    boolean checksByLbfgs,
    boolean isBadlyScaled) {

  /** When synchronous L-BFGS continues from the main run's weights. */
  public enum Refinement {
    NEVER,
    /** Only if the trace suggests that more than {@link #MIN_GAIN} remains. */
    IF_IMPROVING,
    ALWAYS
  }

  /** The relative decrease of the objective that makes further passes worthwhile. */
  public static final double MIN_GAIN = 0.005;

  /** Ends a refinement that never meets its tolerance. */
  public static final int MAX_PASSES = MainRun.MAX_LBFGS_PASSES;

  /** With fewer rows, the default epochs are too few steps, and further passes cost little. */
  private static final int SMALL_TABLE_ROWS = 10_000;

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
    // Replicas can level off above the optimum, so their trace is no substitute for L-BFGS.
    boolean needsLbfgs = work.isConvex() && work.data().layout().replicasOf(request) != null;
    // Workers exchange sparse messages, whereas L-BFGS sums a dense vector from each of them.
    boolean isAffordable =
        fitsDriver
            && (needsLbfgs
                || (isLong
                    && iteration <= main.epochs().value() * (double) work.data().numStored()));
    boolean isForced = request.refinement() != null;

    Choice<Refinement> refinement;
    StopRule stop = main.lbfgs();
    String obstacle = obstacle(request, work, optimizer);
    if (obstacle != null) {
      refinement = new Choice<>(Refinement.NEVER, obstacle);
    } else if (isForced) {
      refinement = new Choice<>(Refinement.ALWAYS, Choice.SET);
    } else if (!isCheap && !isAffordable) {
      refinement =
          new Choice<>(
              Refinement.NEVER,
              needsLbfgs
                  ? "too many weights for the driver"
                  : "the weights would dominate the cost of L-BFGS");
    } else {
      String need = needForAllPasses(work, isCheap || work.data().layout().replicas() == null);
      refinement =
          new Choice<>(
              isCheap || work.data().layout().replicas() != null
                  ? Refinement.ALWAYS
                  : Refinement.IF_IMPROVING,
              validation != null
                  ? "kept only if it lowers the validation loss"
                  : need != null ? need : "mini-batches end above the optimum");
      stop = need != null ? stop : stop.withTrial(MIN_GAIN);
    }
    boolean isRatings = work.family().has(ModelFamily.Trait.RATINGS);
    boolean hasVectorRows = !isRatings && !work.family().has(ModelFamily.Trait.SENTENCES);
    // Pruning needs several dense copies of the model on the driver.
    boolean prunes =
        !request.method().isLbfgs()
            && work.isConvex()
            && work.objective().regularizer().l1() > 0
            && (isCheap || !request.method().isModelParallel())
            && (request.frontEnd() == Request.FrontEnd.ESTIMATOR
                || work.numWeights() <= CostModel.MAX_COLLECTED_WEIGHTS);
    return new Finish(
        refinement,
        stop,
        Messages.aggregation(safeguards, validation, true, work, resources),
        prunes,
        obstacle == null
            && work.objective().prior() == null
            && hasCanonicalIntercept(work.objective().model()),
        // It rotates the factors, away from those that an initial model has for other IDs.
        isRatings
            && validation != null
            && !hasTrainedStart
            && !work.family().has(ModelFamily.Trait.NONNEGATIVE),
        (isCheap
                || (needsLbfgs
                    && fitsDriver
                    && work.numWeights() <= CostModel.MAX_COLLECTED_WEIGHTS))
            && hasVectorRows
            && !request.method().isSharded(),
        !request.method().isLbfgs() && hasVectorRows && Preparation.isOutOfReach(work));
  }

  /** L-BFGS may take a quarter of the driver's heap. */
  static double minDriverBytes(double numWeights) {
    return 4 * (CostModel.LBFGS_VECTORS + 1) * Double.BYTES * numWeights;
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
    } else if (request.frontEnd().isTimed()) {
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

  /**
   * Returns why a short trial cannot tell whether refinement pays, or null if it can.
   *
   * @param suspectsCollinearity false if passes are expensive and the trial stands in for a look at
   *     the trace
   */
  private static @Nullable String needForAllPasses(Workload work, boolean suspectsCollinearity) {
    if (work.data().numRows() < SMALL_TABLE_ROWS) {
      return "a small table gives the main run too few steps";
    } else if (work.objective().regularizer().l1() > 0) {
      return "an L1 penalty needs exact zeros";
    }
    // Without a Hessian estimate, a few passes miss the flat valleys between collinear columns.
    Curvature hessian =
        Curvature.of(work.objective(), work.data().numRows(), work.data().numStored());
    FeatureStatistics features =
        !suspectsCollinearity || (hessian != null && hessian.isCheap())
            ? null
            : work.data().features();
    for (int j = 0; features != null && j < features.numFeatures(); j++) {
      // Only a two-valued column attains this bound on the variance (Bhatia, Davis 2000).
      double bound = (features.max(j) - features.mean(j)) * (features.mean(j) - features.min(j));
      if (2 * features.count(j) > features.numRows()
          && features.standardDeviation(j) < 0.99 * Math.sqrt(bound)) {
        return "numeric columns may be nearly collinear";
      }
    }
    return null;
  }
}
