package dev.triptych.core.training;

import java.util.List;

/**
 * Decides from its trace whether a stochastic run has converged. If the suboptimality falls as 1/t,
 * as that of averaged SGD does, then at epoch t it is (F(s) − F(t)) s/(t − s) for any earlier s.
 */
public final class PlateauRule {
  /** An epoch is a whole number of steps, so it can be a little shorter than a pass. */
  private static final double MIN_EPOCHS_APART = 0.9;

  /**
   * The previous estimate must be within this factor, because a noisy objective can repeat by
   * chance.
   */
  private static final double PREVIOUS_SLACK = 10;

  private PlateauRule() {}

  /** Returns true if the estimated suboptimality is below {@code tolerance} times the objective. */
  public static boolean hasConverged(List<TracePoint> trace, double tolerance) {
    int last = trace.size() - 1;
    int middle = epochBefore(trace, last);
    int first = epochBefore(trace, middle);
    if (first < 0 || trace.get(first).epochs() < MIN_EPOCHS_APART) {
      return false;
    }
    double bound = tolerance * Math.abs(trace.get(last).objective());
    return remaining(trace.get(middle), trace.get(last)) < bound
        && remaining(trace.get(first), trace.get(middle)) < PREVIOUS_SLACK * bound;
  }

  private static int epochBefore(List<TracePoint> trace, int point) {
    int before = point - 1;
    while (before >= 0
        && trace.get(point).epochs() - trace.get(before).epochs() < MIN_EPOCHS_APART) {
      before--;
    }
    return before;
  }

  private static double remaining(TracePoint earlier, TracePoint later) {
    return Math.abs(earlier.objective() - later.objective())
        * earlier.epochs()
        / (later.epochs() - earlier.epochs());
  }
}
