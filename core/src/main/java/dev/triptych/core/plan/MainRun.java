package dev.triptych.core.plan;

import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Prior;
import org.jspecify.annotations.Nullable;

/**
 * When the requested algorithm stops.
 *
 * @param epochs the most passes over the data
 * @param plateauTolerance of the {@link dev.triptych.core.training.PlateauRule}; 0 for none
 * @param lbfgs the rule of L-BFGS, also as refinement
 */
public record MainRun(Choice<Double> epochs, double plateauTolerance, StopRule lbfgs) {
  /** Ends an L-BFGS run that has no iteration limit and never meets its tolerance. */
  static final int MAX_LBFGS_PASSES = 1000;

  /** More than an iteration ever takes, because its line search is bounded. */
  private static final double PASSES_PER_ITERATION = 50;

  /** Mini-batch methods would need hundreds of epochs for the default tolerance of L-BFGS. */
  private static final double DEFAULT_PLATEAU_TOLERANCE = 1e-3;

  /** Ends a run whose validation loss keeps falling; MLlib's default {@code maxIter}. */
  private static final int MAX_VALIDATED_EPOCHS = 100;

  static Choice<Double> epochs(
      Safeguards safeguards, Workload work, boolean isValidated, @Nullable Double saved) {
    Request request = safeguards.request();
    Integer maxPasses = request.validationRequest().maxPasses();
    Request.Limits limits = request.limits();
    int maxIterations = limits.lbfgs().maxIterations();
    if (limits.epochs() != null) {
      return limits.epochs();
    } else if (safeguards.isActive() && !request.method().isLbfgs() && maxPasses != null) {
      return new Choice<>((double) maxPasses, "MLlib's params");
    } else if (safeguards.isActive()
        && isValidated
        && (!request.method().isLbfgs() || !limits.countsIterations())) {
      return new Choice<>((double) MAX_VALIDATED_EPOCHS, "default with early stopping");
    } else if (!request.method().isLbfgs()) {
      return saved != null
          ? new Choice<>(saved, Planner.RESUMED)
          : work.family().defaultEpochs(request, work.data());
    } else if (limits.countsIterations()) {
      return new Choice<>(1 + PASSES_PER_ITERATION * maxIterations, "MLlib's params");
    }
    return work.isConvex() || limits.isToleranceSet()
        ? new Choice<>((double) MAX_LBFGS_PASSES, "runs until it converges")
        : new Choice<>(limits.defaultEpochs(), "default for non-convex models");
  }

  static MainRun of(Request request, Workload work, Choice<Double> epochs, boolean averages) {
    Request.Limits limits = request.limits();
    StopRule given = limits.lbfgs().withExtra(extraIterations(limits, work));

    boolean stopsEarly = stopsEarly(limits, work.objective(), work.data());
    // Only averaged weights give a trace that is smooth enough for the plateau rule.
    boolean mayPlateau =
        averages
            && work.isConvex()
            && !request.method().isLbfgs()
            && limits.epochs() == null
            && limits.target() == null;
    double plateau =
        limits.isToleranceSet() ? given.tolerance() : stopsEarly ? DEFAULT_PLATEAU_TOLERANCE : 0;
    Objective objective = work.objective();
    StopRule early = extrapolating(given, objective, gradientShare(limits, objective, work.data()));
    return new MainRun(epochs, mayPlateau ? plateau : 0, stopsEarly ? early : given);
  }

  /** A penalty gives a convex objective a minimum, so a default limit must not end far above it. */
  private static int extraIterations(Request.Limits limits, Workload work) {
    boolean hasMinimum = work.isConvex() && !work.objective().regularizer().isNone();
    return hasMinimum && !limits.areIterationsSet()
        ? Math.max(0, MAX_LBFGS_PASSES - limits.lbfgs().maxIterations())
        : 0;
  }

  /**
   * Returns the run that L-BFGS continues. Instead of waiting for a plateau, it hands over when
   * full passes gain more than mini-batches. An incremental batch starts close to that point.
   *
   * <p>A refinement need not end where MLlib does, so it stops once its gains are negligible.
   */
  MainRun beforeRefinement(Request request, Objective objective, boolean isResumed) {
    Request.Limits limits = request.limits();
    if (limits.isToleranceSet() || limits.epochs() != null) {
      return this;
    }
    double enough = objective.prior() == null ? Request.USUAL_LOCAL_PASSES : 1;
    return new MainRun(
        isResumed || epochs.value() <= enough
            ? epochs
            : new Choice<>(enough, "L-BFGS then gains more"),
        0,
        extrapolating(lbfgs, objective, lbfgs.gradientShare()));
  }

  /** Without a penalty, a slow decrease can still add up. */
  private static StopRule extrapolating(StopRule rule, Objective objective, double gradientShare) {
    boolean isStronglyConvex = objective.lambda() > 0 || objective.prior() != null;
    return new StopRule(
            rule.maxIterations(), rule.tolerance(), isStronglyConvex, false, gradientShare)
        .withExtra(rule.extraIterations());
  }

  /**
   * Returns the run of a synchronous trainer, which does not evaluate its objective every epoch.
   */
  MainRun withoutPlateau() {
    return new MainRun(epochs, 0, lbfgs);
  }

  /** Passes over small data are cheap, and objectives that are not convex have plateaus. */
  private static boolean stopsEarly(Request.Limits limits, Objective objective, DataSummary data) {
    return ModelFamily.of(objective.model()).has(ModelFamily.Trait.CONVEX)
        && !limits.isToleranceSet()
        && CostModel.isLongPass(data.numStored());
  }

  /**
   * Returns the share of its first gradient that L-BFGS leaves on a large incremental batch. A
   * diagonal Hessian loses more than that, whereas a full one can be exact.
   */
  static double gradientShare(Request.Limits limits, Objective objective, DataSummary data) {
    Prior prior = objective.prior();
    return prior != null && prior.coupling() == null && stopsEarly(limits, objective, data)
        ? 0.01
        : 0;
  }
}
