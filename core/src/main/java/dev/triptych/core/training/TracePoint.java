package dev.triptych.core.training;

import dev.triptych.core.metrics.Validation;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One evaluated snapshot. Fields as in {@link Snapshot}.
 *
 * @param objective F(w) on the whole training set
 * @param testMetric accuracy (classification) or RMSE (regression) on the test set, if there is one
 * @param nodeObjectives F of every node's own weights, gossip only; empty where it was not
 *     evaluated
 * @param validation null unless the run was validated at this point
 */
public record TracePoint(
    Progress progress,
    double objective,
    @Nullable Double testMetric,
    @Nullable Double consensusDistance,
    @Nullable Integer maxStaleness,
    List<Double> nodeObjectives,
    @Nullable Validation validation) {
  public TracePoint {
    nodeObjectives = List.copyOf(nodeObjectives);
  }

  /** A point of weights that are neither stale nor a mean. */
  public TracePoint(Progress progress, double objective, @Nullable Double testMetric) {
    this(progress, objective, testMetric, null, null, List.of());
  }

  /** Creates a point that was not validated. */
  public TracePoint(
      Progress progress,
      double objective,
      @Nullable Double testMetric,
      @Nullable Double consensusDistance,
      @Nullable Integer maxStaleness,
      List<Double> nodeObjectives) {
    this(progress, objective, testMetric, consensusDistance, maxStaleness, nodeObjectives, null);
  }

  public TracePoint withValidation(@Nullable Validation result) {
    return new TracePoint(
        progress, objective, testMetric, consensusDistance, maxStaleness, nodeObjectives, result);
  }

  /** Returns the same point in a run that had come so far before. */
  public TracePoint after(Progress earlier) {
    return new TracePoint(
        earlier.plus(progress),
        objective,
        testMetric,
        consensusDistance,
        maxStaleness,
        nodeObjectives,
        validation);
  }

  public long updates() {
    return progress.updates();
  }

  public double seconds() {
    return progress.seconds();
  }

  public double epochs() {
    return progress.epochs();
  }

  public long bytes() {
    return progress.bytes();
  }

  /** Returns the position of the first point with F(w) ≤ target, or −1 without one or a target. */
  public static int firstAtOrBelow(@Nullable Double target, List<TracePoint> trace) {
    for (int i = 0; target != null && i < trace.size(); i++) {
      if (trace.get(i).objective <= target) {
        return i;
      }
    }
    return -1;
  }
}
