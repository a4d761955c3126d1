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
    Integer maxPasses = request.generalization().maxPasses();
    Request.Limits limits = request.limits();
    int maxIterations = limits.lbfgs().maxIterations();
    if (limits.epochs() != null) {
      return new Choice<>(
          limits.epochs(), request.isTimed() ? "limits of the comparison" : Choice.SET);
    } else if (safeguards.isActive() && !request.method().isLbfgs() && maxPasses != null) {
      return new Choice<>((double) maxPasses, "MLlib's params");
    } else if (safeguards.isActive()
        && isValidated
        && (!request.method().isLbfgs() || !request.has(Request.Option.MLLIB_PARAMS))) {
      return new Choice<>((double) MAX_VALIDATED_EPOCHS, "default with early stopping");
    } else if (!request.method().isLbfgs()) {
      return saved != null
          ? new Choice<>(saved, Planner.RESUMED)
          : work.family().defaultEpochs(request, work.data());
    } else if (maxIterations < Integer.MAX_VALUE || request.has(Request.Option.MLLIB_PARAMS)) {
      return new Choice<>(1 + PASSES_PER_ITERATION * maxIterations, "MLlib's params");
    }
    return work.isConvex() || limits.isToleranceSet()
        ? new Choice<>((double) MAX_LBFGS_PASSES, "runs until it converges")
        : new Choice<>(limits.defaultEpochs(), "default for non-convex models");
  }

  /** Returns true if L-BFGS leaves a share of its first gradient, which takes few passes. */
  static boolean endsEarly(Request.Limits limits, Objective objective, DataSummary data) {
    MainRun rules = rules(objective, data.numStored(), limits.lbfgs(), limits.isToleranceSet());
    return rules.lbfgs.gradientShare() > 0;
  }

  static MainRun of(Request request, Workload work, Choice<Double> epochs, boolean averages) {
    Request.Limits limits = request.limits();
    MainRun rules =
        rules(work.objective(), work.data().numStored(), limits.lbfgs(), limits.isToleranceSet());
    // Only averaged weights give a trace that is smooth enough for the plateau rule.
    boolean mayPlateau =
        averages
            && !request.method().isLbfgs()
            && limits.epochs() == null
            && limits.target() == null;
    return new MainRun(
        epochs,
        mayPlateau ? rules.plateauTolerance : 0,
        request.isTimed() ? limits.lbfgs() : rules.lbfgs);
  }

  /**
   * Returns the convergence tests. Passes over small data are cheap, so only large data stops early
   * by default; non-convex objectives have plateaus and never do.
   */
  public static MainRun rules(
      Objective objective, long numStored, StopRule given, boolean isToleranceSet) {
    Choice<Double> unlimited = new Choice<>(Double.POSITIVE_INFINITY, "");
    if (!ModelFamily.of(objective.model()).has(ModelFamily.Trait.CONVEX)) {
      return new MainRun(unlimited, 0, given);
    } else if (isToleranceSet || !CostModel.isLongPass(numStored)) {
      return new MainRun(unlimited, isToleranceSet ? given.tolerance() : 0, given);
    }
    return new MainRun(
        unlimited,
        DEFAULT_PLATEAU_TOLERANCE,
        new StopRule(
                given.maxIterations(),
                given.tolerance(),
                objective.lambda() > 0 || objective.prior() != null)
            .withGradientShare(gradientShare(objective)));
  }

  /**
   * Returns the share of its gradient that a large incremental batch may leave. A diagonal Hessian
   * loses more than that, whereas a full one can be exact.
   */
  private static double gradientShare(Objective objective) {
    Prior prior = objective.prior();
    return prior != null && prior.coupling() == null ? 0.01 : 0;
  }
}
