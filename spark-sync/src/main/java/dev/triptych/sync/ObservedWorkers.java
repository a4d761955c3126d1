package dev.triptych.sync;

import dev.triptych.core.minimizer.Reduction;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TracePoint;
import dev.triptych.spark.transport.Desk.Question;
import dev.triptych.spark.worker.HostClock;
import java.util.Arrays;
import java.util.List;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The workers of one copy of the algorithm, with the observer that keeps its trace and ends it. A
 * run has one copy on the driver, one in each task, or one for each slice of the weights. Copies
 * evaluate together, with the clock paused, and so stop at the same update. One thread.
 */
abstract class ObservedWorkers implements Workers, Algorithm.Observer {
  final TrainingPlan plan;
  final RunSettings run;
  final StepTimeline timeline;

  /** The points whose objective is known, by update. */
  final TreeMap<Long, TracePoint> trace = new TreeMap<>();

  private final Reduction copies;
  private long latest = -1;
  private double checkedEpochs;
  private @Nullable StopReason reason;
  private double[] latestSum = {};
  private double[] freeSum = {};

  /** How a run has ended, which is the same for all copies up to their clocks. */
  record Ending(StopReason reason, long updates, double seconds, long bytes, List<TracePoint> trace)
      implements Question<Question.Noted> {}

  ObservedWorkers(TrainingPlan plan, StepTimeline timeline, Reduction copies) {
    this.plan = plan;
    this.run = plan.settings().run();
    this.timeline = timeline;
    this.copies = copies;
  }

  /** Returns nanoseconds on the clock behind the timeline. */
  long now() {
    return HostClock.nanos();
  }

  /**
   * Returns zeros for a sum. Two arrays take turns, since one sum is often the next one's input.
   */
  final double[] cleared(int length) {
    double[] next = freeSum.length == length ? freeSum : new double[length];
    Arrays.fill(next, 0);
    freeSum = latestSum;
    latestSum = next;
    return next;
  }

  /** Returns true if the trace needs this point. All copies must give the same answer. */
  abstract boolean isTracePoint(Progress at);

  /** Returns F(w), or null to evaluate it after the run. */
  abstract @Nullable Double objective(Progress at, double[] weights);

  /** Shows weights to the run's validator, if it has one, and returns true to stop. */
  abstract boolean validate(Progress at, double[] weights);

  /** Returns true if this objective ends the run as diverged; usually the weights decide that. */
  boolean hasOverflowed(double objective) {
    return false;
  }

  /** Runs the algorithm on the clock, from the initial weights unless a point is given. */
  final Algorithm.Outcome train(InitialWeights start, @Nullable RecoveryPoint from) {
    if (from != null) {
      latest = from.progress().updates();
      checkedEpochs = from.progress().epochs();
      timeline.bytes = from.progress().bytes();
      from.trace().forEach(point -> trace.put(point.updates(), point));
    }
    timeline.resume(now());
    Algorithm algorithm = plan.on(this);
    Algorithm.Outcome outcome =
        from == null
            ? algorithm.run(start.toArray(plan.numParameters()), this)
            : algorithm.resume(from, this);
    timeline.pause(now());
    return outcome;
  }

  @Override
  public final @Nullable StopReason see(
      long updates,
      double epochs,
      Supplier<double[]> weights,
      @Nullable Double known,
      boolean isLast) {
    if (updates > latest) {
      latest = updates;
      timeline.pause(now());
      Progress at = new Progress(updates, timeline.seconds(), epochs, timeline.bytes);
      reason = observe(at, weights, known, isLast);
      timeline.resume(now());
    }
    return reason;
  }

  /** Sees each update once, and returns why the run stops there, or null. */
  @Nullable StopReason observe(
      Progress at, Supplier<double[]> weights, @Nullable Double known, boolean isLast) {
    Budget budget = run.budget();
    boolean isCheckDue = budget.isCheckDue(checkedEpochs, at.epochs());
    if (known == null && !isLast && !isCheckDue && !isTracePoint(at)) {
      return null;
    }
    Double value = known != null ? known : objective(at, weights.get());
    if (value != null) {
      trace.putIfAbsent(at.updates(), new TracePoint(at, value, null));
    }
    StopReason stop =
        StopReason.of(
            value != null && hasOverflowed(value),
            value != null && run.budget().isReached(value),
            () -> !isLast && budget.maxSeconds() != null && isAnyCopyOutOfTime(at));
    if (stop != StopReason.DIVERGED && at.updates() > 0 && (isCheckDue || budget.checksTrace())) {
      checkedEpochs = at.epochs();
      if (validate(at, weights.get()) && stop == null) {
        return StopReason.COMPLETED;
      }
    }
    return stop;
  }

  private boolean isAnyCopyOutOfTime(Progress at) {
    return copies.total(run.isOutOfTime(at.seconds()) ? 1 : 0) > 0;
  }

  final Ending ending(Algorithm.Outcome outcome) {
    return new Ending(
        outcome.reason(),
        outcome.updates(),
        timeline.seconds(),
        timeline.bytes,
        List.copyOf(trace.values()));
  }
}
