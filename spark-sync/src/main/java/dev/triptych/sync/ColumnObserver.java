package dev.triptych.sync;

import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TargetRule;
import java.util.List;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Keeps the trace of a model-parallel run. All workers see the same numbers and stop together. */
record ColumnObserver(
    TrainingPlan plan,
    SliceWorker worker,
    ColumnPeers peers,
    List<TaskResult.Point> trace,
    BiPredicate<Progress, double[]> validation)
    implements Algorithm.Observer {
  @Override
  public @Nullable StopReason see(
      long updates,
      double epochs,
      Supplier<double[]> weights,
      @Nullable Double known,
      boolean isLast) {
    boolean isRepeated =
        !trace.isEmpty() && trace.get(trace.size() - 1).progress().updates() == updates;
    RunSettings run = plan.settings().run();
    boolean isDue =
        updates > 0
            && run.budget().isCheckDue(trace.get(trace.size() - 1).progress().epochs(), epochs);
    if (isRepeated || (updates % plan.snapshotInterval(0) != 0 && !isLast && !isDue)) {
      return null;
    }
    double value = peers.offClock(() -> known != null ? known : worker.objective(weights.get()));
    double seconds = peers.timeline.seconds();
    Progress at = new Progress(updates, seconds, epochs, peers.bytes);
    trace.add(new TaskResult.Point(at, value));
    if ((isDue || (updates > 0 && run.budget().checksTrace()))
        && Double.isFinite(value)
        && peers.offClock(() -> validation.test(at, weights.get()))
        && !TargetRule.isReached(run.target(), value)) {
      return StopReason.COMPLETED;
    }
    return TargetRule.stopReason(
        !Double.isFinite(value),
        TargetRule.isReached(run.target(), value),
        () ->
            run.budget().maxSeconds() != null
                && peers.offClock(() -> peers.total(run.isOutOfTime(seconds) ? 1 : 0)) > 0
                && !isLast);
  }
}
