package dev.triptych.ml.training;

import dev.triptych.core.model.Objective;
import dev.triptych.core.training.ExecutedPlan;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.Snapshot;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Adds phases to a finished run. */
record Phases(Objective objective, TrainingData data) {
  /** Adds a phase that ends at these weights; evaluates them in a Spark job. */
  TrainingRun append(TrainingRun run, Phase phase, double[] weights, Progress cost) {
    return append(
        run,
        phase,
        weights,
        SnapshotEvaluator.trace(objective, data, List.of(new Snapshot(cost, weights))));
  }

  /** Adds a phase whose points count their progress from its beginning. */
  static TrainingRun append(
      TrainingRun run, Phase phase, double @Nullable [] weights, List<TracePoint> points) {
    TracePoint last = last(run);
    TrainingRun.Totals totals = run.totals();
    List<TracePoint> trace = new ArrayList<>(run.trace());
    for (TracePoint point : points) {
      Progress at =
          new Progress(
              totals.updates() + point.updates(),
              totals.seconds() + point.seconds(),
              last.epochs() + point.epochs(),
              totals.bytesSent() + point.bytes());
      trace.add(
          new TracePoint(
              at,
              point.objective(),
              point.testMetric(),
              last.consensusDistance(),
              last.maxStaleness(),
              List.of(),
              point.validation()));
    }
    Progress end = trace.get(trace.size() - 1).progress();
    NavigableMap<Long, Phase> phases = new TreeMap<>(run.plan().phases());
    phases.put(totals.updates() + 1, phase);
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
                totals.bytesReceived() + end.bytes() - totals.bytesSent(),
                totals.staleness(),
                totals.counters()),
            run.participants())
        .withPlan(new ExecutedPlan(run.plan().decisions(), phases));
  }

  static TracePoint last(TrainingRun run) {
    return run.trace().get(run.trace().size() - 1);
  }
}
