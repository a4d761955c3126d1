package dev.triptych.sync;

import dev.triptych.core.model.Objective;
import dev.triptych.core.timeline.Timeline;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.Trainer;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.rdd.HeapReservation;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Bulk-synchronous training on RDDs; {@code SynchronousTraining} is what happens. With {@link
 * Aggregation#TREE} each step is a Spark job and the driver has the weights, else workers stay in
 * their tasks and add up among each other. The clock runs during steps only.
 */
public final class SyncTrainer implements Trainer<SyncSettings> {
  @Override
  public TrainingRun train(
      Objective objective, TrainingData data, SyncSettings settings, ProgressListener progress) {
    long begin = System.nanoTime();
    TrainingPlan plan = TrainingPlan.of(objective, data, settings);
    long preparationNanos = settings.algorithm().searchesLines() ? System.nanoTime() - begin : 0;
    return settings.aggregation().runner().run(plan, data, preparationNanos, progress);
  }

  /** Each step is a Spark job. */
  static TrainingRun trainInJobs(
      TrainingPlan plan, TrainingData data, long preparationNanos, ProgressListener progress) {
    SyncCheckpoints checkpoints = new SyncCheckpoints(plan, data, progress.validator());
    RecoveryPoint from = checkpoints.read();
    long before = from == null ? 0 : Math.round(from.progress().seconds() * 1e9);
    StepTimeline timeline = new StepTimeline(before + preparationNanos);
    try (HeapReservation unused = new HeapReservation(plan.heapBytes())) {
      JobWorkers workers = new JobWorkers(plan, data, timeline);
      return train(plan, data, workers, timeline, progress, checkpoints, from);
    }
  }

  /** Runs the algorithm on the driver; a simulation has no checkpoints. */
  static TrainingRun train(
      TrainingPlan plan,
      TrainingData data,
      CountedWorkers workers,
      StepTimeline timeline,
      ProgressListener progress,
      @Nullable SyncCheckpoints checkpoints,
      @Nullable RecoveryPoint from) {
    JobObserver observer =
        new JobObserver(plan, data, progress, workers, timeline, checkpoints, from);
    double preparation = timeline.seconds();
    timeline.resume(workers.now());
    Algorithm.Outcome outcome = plan.run(workers, plan.initialWeights(), from, observer);
    timeline.pause(workers.now());
    double seconds = timeline.seconds();
    long[] batches = new long[data.numWorkers()];
    Arrays.fill(batches, workers.batches);
    return new TrainingRun(
        SyncReport.description(
            plan.settings(),
            data,
            workers.numTasks(),
            checkpoints == null ? Map.of() : checkpoints.inWords()),
        outcome.reason(),
        outcome.reason() == StopReason.DIVERGED ? (Long) outcome.updates() : null,
        outcome.weights(),
        observer.trace(),
        new TrainingRun.Totals(
            seconds,
            outcome.updates(),
            workers.bytes,
            workers.bytes,
            null,
            SyncReport.driverTimes(workers, seconds - preparation)),
        new TrainingRun.Participants(
            SyncReport.activities(
                batches, workers.busySeconds, from == null ? seconds : seconds - preparation),
            from == null ? Timeline.of(List.copyOf(timeline.recorders().values())) : null,
            List.of()));
  }
}
