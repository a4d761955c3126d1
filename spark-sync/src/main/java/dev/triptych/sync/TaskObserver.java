package dev.triptych.sync;

import dev.triptych.core.model.Objective;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TargetRule;
import dev.triptych.core.training.TracePoint;
import dev.triptych.spark.worker.HostClock;
import dev.triptych.spark.worker.Worker;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Observes a run from one of its tasks, where the weights are: all tasks evaluate F together, with
 * the clock stopped, so that all of them stop at the same update. One thread.
 */
final class TaskObserver implements Algorithm.Observer {
  private final TaskRun here;
  private final TrainingPlan plan;

  private final TaskRecovery recovery;
  private long latest = -1;
  private double checkedEpochs;
  private @Nullable StopReason reason;

  TaskObserver(TaskRun here, @Nullable RecoveryPoint from) {
    this.here = here;
    this.plan = here.task().plan();

    this.recovery =
        new TaskRecovery(here, from == null ? new Progress(0, 0, 0, 0) : from.progress());
    if (from != null) {
      latest = from.progress().updates();
      checkedEpochs = from.progress().epochs();
      here.result().bytes = from.progress().bytes();
      for (TracePoint point : from.trace()) {
        here.result().trace.add(new TaskResult.Point(point.progress(), point.objective()));
      }
    }
  }

  @Override
  public void offer(long updates, double epochs, Supplier<List<double[]>> vectors) {
    try {
      recovery.offer(updates, epochs, vectors);
    } catch (InterruptedException e) {
      throw new StayingTask.WorkerException(e);
    }
  }

  @Override
  public @Nullable StopReason see(
      long updates,
      double epochs,
      Supplier<double[]> weights,
      @Nullable Double objective,
      boolean isLast) {
    if (updates == latest) {
      return reason;
    }
    Budget budget = plan.settings().run().budget();
    boolean isDue = budget.isCheckDue(checkedEpochs, epochs);
    if (updates % plan.snapshotInterval(updates) != 0 && !isLast && !isDue) {
      return null;
    }
    latest = updates;
    here.timeline().pause(HostClock.nanos());
    try {
      reason = evaluate(updates, epochs, weights, objective, isLast);
      if (updates > 0 && (isDue || budget.checksTrace())) {
        checkedEpochs = epochs;
        boolean stops = validate(weights);
        reason = reason == null && stops ? StopReason.COMPLETED : reason;
      }
      return reason;
    } catch (InterruptedException e) {
      throw new StayingTask.WorkerException(e);
    } finally {
      here.timeline().resume(HostClock.nanos());
    }
  }

  /** Returns true, in all tasks, if the run should stop at the latest trace point. */
  private boolean validate(Supplier<double[]> weights) throws InterruptedException {
    double[] stops = {0};
    if (here.isFirst()) {
      Progress at = here.result().trace.get(here.result().trace.size() - 1).progress();
      double[] all = weights.get();
      WeightUpload.send(here.task(), here.ring(), all, 0, all.length, 0);
      stops[0] =
          TaskValidation.ask(here.task(), here.ring(), new TaskValidation.Weights(at)) ? 1 : 0;
    }
    here.ring().sum(stops);
    return stops[0] > 0;
  }

  private @Nullable StopReason evaluate(
      long updates,
      double epochs,
      Supplier<double[]> weights,
      @Nullable Double known,
      boolean isLast)
      throws InterruptedException {
    RunSettings run = plan.settings().run();
    Objective problem = plan.batches().objective();
    double[] lossAndSeconds = {0, here.timeline().seconds()};
    double value;
    if (known == null) {
      double[] point = weights.get();
      for (Worker worker : here.hosted().workers()) {
        worker.rows().forEach(block -> lossAndSeconds[0] += problem.tracedLossSum(block, point));
      }
      here.ring().sum(lossAndSeconds);
      value = problem.value(lossAndSeconds[0], plan.numRows(), point);
    } else {
      value = known;
      if (run.budget().maxSeconds() != null) {
        here.ring().sum(lossAndSeconds);
      }
    }
    Progress progress =
        new Progress(updates, here.timeline().seconds(), epochs, here.result().bytes);
    here.result().trace.add(new TaskResult.Point(progress, value));
    double meanSeconds = lossAndSeconds[1] / here.task().numTasks();
    return TargetRule.stopReason(
        false,
        TargetRule.isReached(run.target(), value),
        () -> !isLast && run.isOutOfTime(meanSeconds));
  }
}
