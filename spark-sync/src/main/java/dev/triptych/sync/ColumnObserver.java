package dev.triptych.sync;

import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TargetRule;
import dev.triptych.sync.algorithm.Algorithm;
import dev.triptych.sync.algorithm.TrainingPlan;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Keeps the trace of a model-parallel run. All workers see the same numbers and stop together. */
record ColumnObserver(
    TrainingPlan plan, ColumnWorker worker, ColumnPeers peers, List<TaskResult.Point> trace)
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
    if (isRepeated || (updates % plan.snapshotInterval() != 0 && !isLast)) {
      return null;
    }
    RunSettings run = plan.settings().run();
    double value = peers.offClock(() -> known != null ? known : worker.objective(weights.get()));
    double seconds = peers.timeline.seconds();
    trace.add(new TaskResult.Point(new Progress(updates, seconds, epochs, peers.bytes), value));
    return TargetRule.stopReason(
        !Double.isFinite(value),
        TargetRule.isReached(run.target(), value),
        () ->
            run.budget().maxSeconds() != null
                && peers.offClock(() -> peers.total(run.isOutOfTime(seconds) ? 1 : 0)) > 0
                && !isLast);
  }
}
