package dev.triptych.sync;

import dev.triptych.core.minimizer.Lbfgs.Minimum;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.model.Curvature;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.ModelFamily;
import java.util.List;
import java.util.stream.Stream;

/**
 * Iterations of L-BFGS with one model and one preconditioner.
 *
 * @param isApproximate whether the model only leads to the objective's own; see {@link
 *     ModelFamily#continuation}
 */
record LbfgsStage(Model model, int maxIterations, boolean isApproximate) {
  /** An approximation is left when its gradient has fallen to this share. */
  private static final double GRADIENT_SHARE = 0.05;

  /** Fewer iterations do not repay the passes that begin a stage. */
  private static final int MIN_ITERATIONS = 3;

  private static final int USUAL_ITERATIONS = 12;

  /** Returns the stages of a run that has made so many updates. */
  static List<LbfgsStage> of(TrainingPlan plan, long updates) {
    Model model = plan.objective().model();
    LbfgsStage last = new LbfgsStage(model, Integer.MAX_VALUE, false);
    List<Model> path = ModelFamily.of(model).continuation();
    SyncSettings settings = plan.settings();
    // A rough minimum, as of an incremental batch, takes fewer passes than the path.
    if (!path.isEmpty()
        && settings.algorithm() == SyncSettings.Algorithm.LBFGS
        && settings.stop().gradientShare() == 0) {
      Stream<LbfgsStage> approximate =
          path.stream()
              .skip(updates / USUAL_ITERATIONS)
              .map(each -> new LbfgsStage(each, 3 * USUAL_ITERATIONS, true));
      return Stream.concat(approximate, Stream.of(last)).toList();
    }
    Curvature curvature = plan.curvature();
    return curvature != null && curvature.isCheap()
        ? List.of(new LbfgsStage(model, 3, false), new LbfgsStage(model, 5, false), last)
        : List.of(last);
  }

  /** Returns its part of the iterations that are left for so many stages; 0 to skip it. */
  int iterations(long left, int numStages) {
    long part = Math.min(maxIterations, isApproximate ? left / numStages : left);
    return isApproximate && part < MIN_ITERATIONS ? 0 : (int) part;
  }

  /**
   * Returns its part of the {@linkplain StopRule#extraIterations extra iterations} that are left.
   */
  int extraIterations(int left, int numStages) {
    return isApproximate || numStages == 1 ? left / numStages : 0;
  }

  StopRule rule(StopRule ofRun, int iterations, boolean isRestart) {
    double share = isApproximate ? GRADIENT_SHARE : ofRun.gradientShare();
    return new StopRule(iterations, ofRun.tolerance(), ofRun.extrapolates(), isRestart, share);
  }

  /** Returns true if the run has neither converged nor been stopped. */
  boolean continuesAfter(Minimum minimum) {
    return isApproximate
        ? minimum.ending() != Minimum.Ending.STOPPED
        : minimum.ending() == Minimum.Ending.MAX_ITERATIONS;
  }
}
