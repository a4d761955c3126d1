package dev.triptych.ml.training;

import dev.triptych.core.model.Objective;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Snapshot;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.LiveStatus;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * An objective with its data, in the variables that a trainer works in.
 *
 * @param toOriginal maps weights back to the user's features and labels
 * @param labelUnit σ; the user's objective is σ² times this one
 * @param conditioning what was done to the user's problem, for a run's settings; empty if nothing
 */
record Problem(
    Objective objective,
    TrainingData data,
    UnaryOperator<double[]> toOriginal,
    double labelUnit,
    String conditioning) {

  static Problem of(Objective objective, TrainingData data) {
    return new Problem(objective, data, UnaryOperator.identity(), 1, "");
  }

  /** Converts the target to this problem's unit. */
  RunSettings convert(RunSettings run) {
    Double target = run.target();
    return target == null
        ? run
        : run.with(
            new Budget(
                run.epochs(),
                target / (labelUnit * labelUnit),
                run.budget().maxSeconds(),
                run.snapshots()));
  }

  /** Wraps a listener so that it receives objectives in the user's unit. */
  ProgressListener convert(ProgressListener listener) {
    return new ProgressListener() {
      @Override
      public void progressed(double epochsDone, double epochs) {
        listener.progressed(epochsDone, epochs);
      }

      @Override
      public void observed(LiveStatus status) {
        listener.observed(status);
      }

      @Override
      public void evaluated(TracePoint latest) {
        listener.evaluated(restore(latest));
      }
    };
  }

  /** Converts weights, objectives, test metrics and the target back to the user's variables. */
  TrainingRun restore(TrainingRun run, @Nullable Double target) {
    if (conditioning.isEmpty()) {
      return run;
    }
    double[] weights = run.weights();
    TrainingRun restored =
        new TrainingRun(
                run.description(),
                run.stopReason(),
                run.divergedAtUpdate(),
                weights == null ? null : toOriginal.apply(weights),
                run.trace().stream().map(this::restore).toList(),
                run.totals(),
                run.participants())
            .withSetting("conditioning", conditioning);
    return target == null ? restored : restored.withSetting("target", target.toString());
  }

  private TracePoint restore(TracePoint point) {
    double square = labelUnit * labelUnit;
    Double metric = point.testMetric();
    return new TracePoint(
        point.progress(),
        square * point.objective(),
        metric == null ? null : (Double) (labelUnit * metric),
        point.consensusDistance(),
        point.maxStaleness(),
        point.nodeObjectives().stream().map(value -> square * value).toList());
  }

  /**
   * Extends a run by one trace point, at new final weights; a Spark job.
   *
   * @param cost the additional work that led to them
   */
  TrainingRun extend(TrainingRun run, double[] weights, Progress cost) {
    List<TracePoint> trace = new ArrayList<>(run.trace());
    TracePoint last = trace.get(trace.size() - 1);
    TrainingRun.Totals totals = run.totals();
    Progress end =
        new Progress(
            totals.updates() + cost.updates(),
            totals.seconds() + cost.seconds(),
            last.epochs() + cost.epochs(),
            totals.bytesSent() + cost.bytes());
    Snapshot snapshot =
        new Snapshot(end, weights, last.consensusDistance(), last.maxStaleness(), List.of());
    trace.addAll(SnapshotEvaluator.trace(objective, data, List.of(snapshot)));
    return new TrainingRun(
        run.description(),
        run.stopReason(),
        run.divergedAtUpdate(),
        weights,
        trace,
        new TrainingRun.Totals(
            end.seconds(),
            end.updates(),
            end.bytes(),
            totals.bytesReceived() + cost.bytes(),
            totals.staleness(),
            totals.counters()),
        run.participants());
  }
}
