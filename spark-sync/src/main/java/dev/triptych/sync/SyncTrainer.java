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

/**
 * Bulk-synchronous training on RDDs; {@link SynchronousTraining} is what happens. With {@link
 * Aggregation#TREE} each step is a Spark job and the driver has the weights, else workers stay in
 * their tasks and add up among each other. The clock runs during steps only.
 */
public final class SyncTrainer implements Trainer<SyncSettings> {
  @Override
  public TrainingRun train(
      Objective objective, TrainingData data, SyncSettings settings, ProgressListener progress) {
    if (!settings.algorithm().searchesLines()) {
      settings.run().checkStart(objective);
    }
    long begin = System.nanoTime();
    TrainingPlan plan = TrainingPlan.of(objective, data, settings);
    long preparationNanos = settings.algorithm().searchesLines() ? System.nanoTime() - begin : 0;
    return settings.aggregation().runner().run(plan, data, preparationNanos, progress);
  }

  /** Returns true if L-BFGS would begin with the local passes that its settings allow. */
  public static boolean canStartLocally(Objective objective, TrainingData data) {
    return LocalStart.suits(objective, data);
  }

  /** Each step is a Spark job. */
  static TrainingRun trainInJobs(
      TrainingPlan plan, TrainingData data, long preparationNanos, ProgressListener progress) {
    StepTimeline timeline = new StepTimeline(preparationNanos);
    try (HeapReservation unused = new HeapReservation(plan.heapBytes())) {
      return train(plan, data, new JobWorkers(plan, data, timeline), timeline, progress);
    }
  }

  /** The driver has the weights and looks on. */
  static TrainingRun train(
      TrainingPlan plan,
      TrainingData data,
      CountedWorkers workers,
      StepTimeline timeline,
      ProgressListener progress) {
    Objective objective = plan.batches().objective();
    JobObserver observer = new JobObserver(plan, data, progress, workers, timeline);
    double[] start =
        objective
            .initialWeights(plan.settings().run().seed())
            .toArray(objective.model().numParameters());
    double preparation = timeline.seconds();
    timeline.resume(workers.now());
    Algorithm.Outcome outcome = plan.on(workers).run(start, observer);
    timeline.pause(workers.now());
    double seconds = timeline.seconds();
    long[] batches = new long[data.numWorkers()];
    Arrays.fill(batches, workers.batches);
    return new TrainingRun(
        SyncReport.description(plan.settings(), data, workers.numTasks()),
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
            SyncReport.activities(batches, workers.busySeconds, seconds),
            Timeline.of(List.copyOf(timeline.recorders().values())),
            List.of()));
  }
}
