package dev.triptych.ml.training;

import dev.triptych.core.conditioning.Standardization;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.loss.HingeLoss;
import dev.triptych.core.loss.RoundedHingeLoss;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Curvature;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.PlateauRule;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Stragglers;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.RequestedSteps;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.Aggregation;
import dev.triptych.sync.SyncSettings;
import dev.triptych.sync.SyncTrainer;
import java.util.Locale;

/**
 * Checks the final weights of a run by a few passes of L-BFGS. The decrease that these achieve is a
 * lower bound on the suboptimality, so a converged run causes no warning. A convex run whose budget
 * and steps were left at their defaults is refined instead: L-BFGS continues it to convergence
 * (Agarwal et al., A reliable effective terascale linear learning system, JMLR 2014).
 */
record Convergence(
    Problem problem, RunSettings settings, RequestedSteps requested, ConvergencePolicy policy) {

  private static final int PROBE_PASSES = 6;
  static final int MAX_REFINEMENT_PASSES = 1000;

  /** With fewer rows, the default epochs are too few steps, and further passes cost little. */
  private static final int SMALL_TABLE_ROWS = 10_000;

  /**
   * On large, wide data, L-BFGS would take as long as the mini-batch run that it checks, so a
   * converged trace is trusted.
   */
  private static final int MAX_PROBED_ON_LARGE_DATA = 1 << 17;

  // Relative decreases of the objective.
  private static final double REFINE_ABOVE = 0.005;
  private static final double WARN_ABOVE = 0.05;

  // Shares of the initial objective. They keep a nearly perfect fit from causing a warning.
  private static final double NEGLIGIBLE_FOR_CLASSES = 1e-2;
  private static final double NEGLIGIBLE_FOR_NUMBERS = 1e-4;

  private static final double HINGE_ROUNDING = 1e-3;

  /** Returns the run with its final weights, and warns if they are far from a stationary point. */
  TrainingRun finish(TrainingMethod method, TrainingRun run) {
    if (method.isLbfgs() && hasConverged(run, settings.epochs())) {
      return run;
    }
    Objective objective = problem.objective();
    boolean canProbe =
        run.weights() != null
            && objective.model().numParameters() <= maxProbedParameters(method, run);
    if (canProbe && mayRefine()) {
      return refine(run);
    }
    // Pruning needs several dense copies of the model.
    boolean isPartitioned = method.isModelParallel() && !canProbe;
    TrainingRun result = method.isLbfgs() || isPartitioned ? run : L1Pruning.apply(problem, run);
    if (!method.isLbfgs() && Conditioning.isOutOfReach(problem)) {
      policy
          .warnings()
          .accept(
              "training has probably not converged: some features have large values, and models with more than "
                  + TrainingSession.MAX_CONDITIONED_PARAMETERS
                  + " weights are not standardized automatically; center and scale the numeric columns");
    } else if (!canProbe) {
      double decrease = recentDecrease(run);
      if (isLarge(decrease, WARN_ABOVE, run)) {
        warn("the objective still fell by %.0f %% at the end", decrease, run.finalObjective());
      }
    } else if (!method.isLbfgs() || mayBeFar(run)) {
      check(result);
    }
    return result;
  }

  private int maxProbedParameters(TrainingMethod method, TrainingRun run) {
    if (method.isModelParallel() || !Stopping.isLarge(problem.data())) {
      return ConvergencePolicy.MAX_PROBED_PARAMETERS;
    }
    if (method.isLbfgs()) {
      return Integer.MAX_VALUE;
    }
    // Workers exchange sparse messages, whereas L-BFGS sums a dense vector from each of them.
    return mayRefine() && isStillImproving(run) && lbfgsFitsDriver()
        ? TrainingSession.MAX_CONDITIONED_PARAMETERS
        : MAX_PROBED_ON_LARGE_DATA;
  }

  private static boolean isStillImproving(TrainingRun run) {
    return !PlateauRule.hasConverged(run.trace(), REFINE_ABOVE);
  }

  private boolean lbfgsFitsDriver() {
    return ModelFootprint.sync(true, Aggregation.TREE)
            .driverBytes(problem.objective().model(), problem.data())
        < (double) Runtime.getRuntime().maxMemory() / 4;
  }

  private boolean mayRefine() {
    return policy.mayRefine()
        && requested.equals(RequestedSteps.NONE)
        && settings.target() == null
        && settings.optimizer().averages()
        && Standardization.isAffine(problem.objective().model());
  }

  private TrainingRun refine(TrainingRun run) {
    boolean isNeeded =
        problem.data().numRows() < SMALL_TABLE_ROWS
            || problem.objective().regularizer().l1() > 0
            || probeMayMissCollinearity()
            || probe(run) > REFINE_ABOVE * Math.abs(run.finalObjective());
    if (!isNeeded) {
      return run;
    }
    TrainingRun more = lbfgs(run, MAX_REFINEMENT_PASSES, policy.stop().lbfgs());
    TrainingRun result = run;
    if (more.stopReason() == StopReason.COMPLETED && more.updates() > 0) {
      TrainingRun refined = problem.extend(run, more.collectedWeights(), last(more).progress());
      if (refined.finalObjective() < run.finalObjective()) {
        result =
            refined.withSetting(
                ConvergencePolicy.REFINEMENT,
                Math.round(last(more).epochs()) + " passes of synchronous L-BFGS");
      }
    }
    if (!result.settings().containsKey(ConvergencePolicy.REFINEMENT)) {
      result = L1Pruning.apply(problem, run);
    }
    if (!hasConverged(more, MAX_REFINEMENT_PASSES)) {
      check(result);
    }
    return result;
  }

  /**
   * Without a Hessian estimate, a few passes do not find the flat valleys between nearly collinear
   * numeric columns.
   */
  private boolean probeMayMissCollinearity() {
    TrainingData data = problem.data();
    Curvature hessian = Curvature.of(problem.objective(), data.numRows(), data.numStored());
    if (hessian != null && hessian.isCheap()) {
      return false;
    }
    FeatureStatistics features = data.featureStatistics();
    for (int j = 0; j < features.numFeatures(); j++) {
      // Only a two-valued column attains this bound on the variance (Bhatia, Davis 2000).
      double bound = (features.max(j) - features.mean(j)) * (features.mean(j) - features.min(j));
      if (2 * features.count(j) > features.numRows()
          && features.standardDeviation(j) < 0.99 * Math.sqrt(bound)) {
        return true;
      }
    }
    return false;
  }

  private boolean hasConverged(TrainingRun lbfgs, double maxPasses) {
    return lbfgs.updates() < policy.stop().lbfgs().maxIterations()
        && last(lbfgs).epochs() < Math.floor(maxPasses);
  }

  /** Returns false if the trace of L-BFGS shows that a few more passes would gain little. */
  private boolean mayBeFar(TrainingRun lbfgs) {
    return lbfgs.updates() == 0 || isLarge(recentDecrease(lbfgs), REFINE_ABOVE, lbfgs);
  }

  private void check(TrainingRun run) {
    double decrease = probe(run);
    if (isLarge(decrease, WARN_ABOVE, run)) {
      warn(
          "the objective can be lowered by at least %.0f %%",
          decrease, run.finalObjective() - decrease);
    }
  }

  /** Returns how much a few passes of L-BFGS lower the objective. */
  private double probe(TrainingRun run) {
    TrainingRun probe = lbfgs(run, PROBE_PASSES, new StopRule(PROBE_PASSES, 0));
    return run.finalObjective() - probe.finalObjective();
  }

  private TrainingRun lbfgs(TrainingRun from, int maxPasses, StopRule stop) {
    Objective objective = problem.objective();
    if (objective.model() instanceof LinearModel linear && linear.loss() instanceof HingeLoss) {
      objective =
          objective.withModel(
              new LinearModel(
                  new RoundedHingeLoss(HINGE_ROUNDING),
                  linear.numFeatures(),
                  linear.hasIntercepts()));
    }
    RunSettings run = settings.with(Budget.of(maxPasses, 4)).with(Stragglers.none());
    return new SyncTrainer()
        .train(
            objective.startingFrom(from.collectedWeights()),
            problem.data(),
            new SyncSettings(run, SyncSettings.Algorithm.LBFGS, stop)
                .with(TrainingMethod.Sync.fastestAggregation(objective.model(), problem.data())),
            ProgressListener.SILENT);
  }

  /** Returns the decrease of the objective over the last quarter of the trace. */
  private static double recentDecrease(TrainingRun run) {
    return run.trace().get(3 * (run.trace().size() - 1) / 4).objective() - run.finalObjective();
  }

  private boolean isLarge(double decrease, double share, TrainingRun run) {
    double negligible =
        switch (problem.objective().model().labelKind()) {
          case BINARY, CLASS -> NEGLIGIBLE_FOR_CLASSES;
          case REAL, COUNT -> NEGLIGIBLE_FOR_NUMBERS;
        };
    return decrease > share * Math.abs(run.finalObjective())
        && decrease > negligible * Math.abs(run.trace().get(0).objective());
  }

  private void warn(String evidence, double decrease, double lower) {
    String message =
        "training stopped far from a stationary point: "
            + String.format(Locale.ROOT, evidence, 100 * decrease / Math.abs(lower + decrease))
            + "; increase "
            + policy.budgetOption();
    if (requested.fixesScale()) {
      message += ", or leave " + policy.stepOptions() + " unset for automatic scaling and steps";
    }
    policy.warnings().accept(message);
  }

  private static TracePoint last(TrainingRun run) {
    return run.trace().get(run.trace().size() - 1);
  }
}
