package dev.triptych.report;

import dev.triptych.core.metrics.Validation;
import dev.triptych.core.training.StalenessHistogram;
import dev.triptych.core.training.Timeline;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.training.TrainingRun.ExecutedPlan;
import dev.triptych.core.training.TrainingRun.WorkerActivity;
import dev.triptych.report.RunsFile.Graph;
import dev.triptych.report.RunsFile.Point;
import dev.triptych.report.RunsFile.Recipe;
import dev.triptych.report.RunsFile.Run;
import dev.triptych.report.RunsFile.Slowdown;
import dev.triptych.report.RunsFile.Span;
import dev.triptych.report.RunsFile.SpanTotals;
import dev.triptych.report.RunsFile.Staleness;
import dev.triptych.report.RunsFile.Worker;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Converts what a trainer returns for {@code runs.json}. */
public final class Runs {
  private Runs() {}

  /**
   * A run for {@code runs.json}. Points whose objective is not finite are left out; so are the
   * bytes of a mode that does not count any.
   *
   * @param target objective at which {@code secondsToTarget} is taken, or null
   * @param testMetrics of the final weights, by name; empty without a test set
   * @param graph over which it gossiped, or null
   * @param slowdown its artificial delays, or null
   * @param recipe how to train like it, or null
   */
  public static Run of(
      TrainingRun run,
      @Nullable Double target,
      Map<String, Double> testMetrics,
      @Nullable Graph graph,
      @Nullable Slowdown slowdown,
      @Nullable Recipe recipe) {
    boolean countsBytes = run.bytesSent() > 0 || run.totals().bytesReceived() > 0;
    Map<String, Double> finiteMetrics = new LinkedHashMap<>(testMetrics);
    finiteMetrics.values().removeIf(value -> !Double.isFinite(value));
    TrainingRun.Description what = run.description();
    return new Run(
        what.mode(),
        what.algorithm(),
        what.settings(),
        what.seed(),
        what.versions(),
        run.stopReason().optionName(),
        run.divergedAtUpdate(),
        run.trace().isEmpty() ? null : finiteOrNull(run.finalObjective()),
        finiteMetrics,
        target == null ? null : run.secondsTo(target),
        run.trainSeconds(),
        run.updates(),
        run.batches() > 0 ? run.batches() : null,
        countsBytes ? run.bytesSent() : null,
        countsBytes ? run.totals().bytesReceived() : null,
        staleness(run.staleness()),
        finiteOrNull(run.consensusDistance()),
        run.workers().stream().map(Runs::worker).toList(),
        run.participants().shards(),
        run.counters(),
        graph,
        timeline(run.participants().timeline()),
        null,
        slowdown,
        recipe,
        run.plan().decisions(),
        run.trace().stream()
            .filter(point -> Double.isFinite(point.objective()))
            .map(point -> point(point, countsBytes, run.plan()))
            .toList());
  }

  private static Point point(TracePoint point, boolean countsBytes, ExecutedPlan plan) {
    Validation validation = point.validation();
    return new Point(
        point.seconds(),
        point.epochs(),
        point.updates(),
        point.objective(),
        finiteOrNull(point.testMetric()),
        countsBytes ? point.bytes() : null,
        finiteOrNull(point.consensusDistance()),
        point.maxStaleness(),
        point.nodeObjectives().stream().allMatch(Double::isFinite)
            ? point.nodeObjectives()
            : List.of(),
        plan.equals(ExecutedPlan.NONE) ? null : plan.phaseOf(point).optionName(),
        validation == null ? null : finiteOrNull(validation.loss()),
        validation == null ? null : finiteOrNull(validation.metric()));
  }

  private static Worker worker(WorkerActivity w) {
    return new Worker(
        w.worker(), w.batches(), w.computeSeconds(), w.waitSeconds(), staleness(w.staleness()));
  }

  private static @Nullable Staleness staleness(@Nullable StalenessHistogram histogram) {
    return histogram == null
        ? null
        : new Staleness(
            LongStream.of(histogram.counts()).boxed().toList(), histogram.mean(), histogram.max());
  }

  private static RunsFile.@Nullable Timeline timeline(@Nullable Timeline timeline) {
    return timeline == null
        ? null
        : new RunsFile.Timeline(
            RunsFile.Timeline.SECONDS,
            timeline.workers().stream().map(Runs::timeline).toList(),
            timeline.sampled(),
            timeline.windows().stream()
                .map(window -> List.of(micros(window.start()), micros(window.end())))
                .toList());
  }

  private static RunsFile.TimelineWorker timeline(Timeline.Worker worker) {
    return new RunsFile.TimelineWorker(
        worker.worker(),
        worker.spans().stream()
            .map(s -> new Span(micros(s.start()), micros(s.end()), s.activity().optionName()))
            .filter(span -> span.end() > span.start())
            .toList(),
        new SpanTotals(worker.computing(), worker.communicating(), worker.waiting()));
  }

  /** Rounds to the microsecond. */
  private static double micros(double seconds) {
    return Math.round(seconds * 1e6) / 1e6;
  }

  private static @Nullable Double finiteOrNull(@Nullable Double value) {
    return value != null && Double.isFinite(value) ? value : null;
  }
}
