package dev.triptych.sync;

import dev.triptych.core.model.Objective;
import dev.triptych.core.training.EarlyStopping;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Snapshot;
import dev.triptych.core.training.SnapshotSchedule;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TargetRule;
import dev.triptych.core.training.TracePoint;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import dev.triptych.spark.evaluate.Validator;
import java.util.List;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Observes a run on the driver, with the clock stopped. Weights whose objective nobody knows are
 * kept and evaluated after the run, or at once where a target could end it. Not thread-safe.
 */
final class JobObserver implements Algorithm.Observer {
  private final Objective objective;
  private final TrainingData data;
  private final RunSettings run;
  private final ProgressListener progress;
  private final CountedWorkers workers;
  private final StepTimeline timeline;
  private final SnapshotSchedule<Snapshot> snapshots;
  private final TreeMap<Long, TracePoint> points = new TreeMap<>();
  private final @Nullable SyncCheckpoints checkpoints;
  private final CheckpointSchedule schedule;
  private long latest = -1;
  private double checkedEpochs;
  private @Nullable StopReason reason;

  JobObserver(
      TrainingPlan plan,
      TrainingData data,
      ProgressListener progress,
      CountedWorkers workers,
      StepTimeline timeline,
      @Nullable SyncCheckpoints checkpoints,
      @Nullable RecoveryPoint from) {
    this.objective = plan.batches().objective();
    this.data = data;
    this.run = plan.settings().run();
    this.progress = progress;
    this.workers = workers;
    this.timeline = timeline;
    this.snapshots =
        new SnapshotSchedule<>(
            plan.snapshotInterval(0), run.maxSnapshots(objective.model().numParameters()));
    this.checkpoints = checkpoints;
    this.schedule =
        new CheckpointSchedule(
            plan.settings().checkpoints(),
            from == null ? 0 : from.progress().epochs(),
            workers.now());
    if (from != null) {
      latest = from.progress().updates();
      checkedEpochs = from.progress().epochs();
      workers.bytes = from.progress().bytes();
      from.trace().forEach(point -> points.put(point.updates(), point));
    }
  }

  @Override
  public void offer(long updates, double epochs, Supplier<List<double[]>> vectors) {
    if (checkpoints == null || !schedule.isDue(epochs, workers.now())) {
      return;
    }
    timeline.pause(workers.now());
    Progress here = new Progress(updates, timeline.seconds(), epochs, workers.bytes);
    checkpoints.write(epochs, new RecoveryPoint(here, trace(), vectors.get()).encode());
    schedule.saved(epochs, workers.now());
    timeline.resume(workers.now());
  }

  @Override
  public @Nullable StopReason see(
      long updates,
      double epochs,
      Supplier<double[]> weights,
      @Nullable Double value,
      boolean isLast) {
    if (updates > latest) {
      latest = updates;
      timeline.pause(workers.now());
      progress.progressed(Math.min(run.epochs(), epochs), run.epochs());
      boolean isOutOfTime = !isLast && run.isOutOfTime(timeline.seconds());
      Progress here = new Progress(updates, timeline.seconds(), epochs, workers.bytes);
      Validator validator = progress.validator();
      boolean isDue =
          run.budget().checksTrace()
              ? value != null || snapshots.isDue(updates)
              : EarlyStopping.isDue(checkedEpochs, epochs);
      boolean isCheck = validator != null && updates > 0 && isDue;
      boolean isReached = keep(here, weights, value, isLast || isOutOfTime || isCheck);
      reason = TargetRule.stopReason(false, isReached, () -> isOutOfTime);
      if (validator != null && isCheck) {
        checkedEpochs = epochs;
        boolean stops = validator.check(here, weights.get());
        reason = reason == null && stops ? StopReason.COMPLETED : reason;
      }
      timeline.resume(workers.now());
    } else if (isLast) {
      keepFinal(updates, weights);
    }
    return reason;
  }

  /** A minimizer learns that an iterate was its last only after reporting it. */
  private void keepFinal(long updates, Supplier<double[]> weights) {
    TracePoint point = points.get(updates);
    if (point != null
        && data.test() != null
        && snapshots.kept().stream().noneMatch(kept -> kept.progress().updates() == updates)) {
      snapshots.keep(updates, new Snapshot(point.progress(), weights.get()));
    }
  }

  /** Notes what the trace needs; whether the target is reached, as far as that is known. */
  private boolean keep(
      Progress here, Supplier<double[]> weights, @Nullable Double value, boolean isWanted) {
    long updates = here.updates();
    Double target = run.target();
    if (value != null) {
      points.put(updates, new TracePoint(here, value, null));
    }
    boolean isReached = value != null && TargetRule.isReached(target, value);
    if (snapshots.isDue(updates) || isWanted || isReached) {
      Snapshot snapshot = new Snapshot(here, weights.get().clone());
      snapshots.keep(updates, snapshot);
      if (value == null && (target != null || progress.validator() != null)) {
        TracePoint point = SnapshotEvaluator.trace(objective, data, List.of(snapshot)).get(0);
        points.put(updates, point);
        progress.evaluated(point);
        return TargetRule.isReached(target, point.objective());
      }
    }
    return isReached;
  }

  /** All points whose objective is known; test metrics of those whose weights were kept. */
  List<TracePoint> trace() {
    List<Snapshot> unknown =
        snapshots.kept().stream()
            .filter(snapshot -> !points.containsKey(snapshot.progress().updates()))
            .toList();
    List<Snapshot> known =
        snapshots.kept().stream()
            .filter(snapshot -> points.containsKey(snapshot.progress().updates()))
            .filter(snapshot -> point(snapshot).testMetric() == null)
            .toList();
    if (!unknown.isEmpty()) {
      SnapshotEvaluator.trace(objective, data, unknown)
          .forEach(point -> points.put(point.updates(), point));
    }
    double[] metrics =
        SnapshotEvaluator.testMetrics(
            objective.model(), data, known.stream().map(Snapshot::weights).toList());
    for (int k = 0; k < metrics.length; k++) {
      TracePoint point = point(known.get(k));
      points.put(point.updates(), new TracePoint(point.progress(), point.objective(), metrics[k]));
    }
    return List.copyOf(points.values());
  }

  private TracePoint point(Snapshot snapshot) {
    return Objects.requireNonNull(points.get(snapshot.progress().updates()));
  }
}
