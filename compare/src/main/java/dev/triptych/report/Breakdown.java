package dev.triptych.report;

import dev.triptych.report.RunsFile.Run;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Seconds of training by activity, on average over the workers. */
public record Breakdown(double computing, double communicating, double waiting, double scheduling) {
  private static final Breakdown ZERO = new Breakdown(0, 0, 0, 0);

  // Waiting, as a share of computing, that variation between equal workers can cause.
  private static final double JITTER = 0.5;
  private static final double JITTER_OF_DELAYS = 1;

  /** Divides {@code seconds} in the proportions that the runs measured. */
  static Breakdown of(List<Run> runs, @Nullable Integer cores, double seconds) {
    Breakdown sum =
        runs.stream().map(run -> of(run, cores).scaledTo(1)).reduce(ZERO, Breakdown::plus);
    return sum.scaledTo(seconds);
  }

  /** Returns the seconds of one run on so many cores, if that is known. */
  public static Breakdown of(Run run, @Nullable Integer cores) {
    List<Breakdown> workers =
        run.timeline() == null
            ? run.workers().stream()
                .map(worker -> new Breakdown(worker.computeSeconds(), 0, worker.waitSeconds(), 0))
                .toList()
            : run.timeline().workers().stream()
                .map(RunsFile.TimelineWorker::totals)
                .map(t -> new Breakdown(t.computing(), t.communicating(), t.waiting(), 0))
                .toList();
    if (workers.isEmpty()) {
      return ZERO;
    }
    Breakdown mean = workers.stream().reduce(ZERO, Breakdown::plus).times(1.0 / workers.size());
    double leastWaiting = workers.stream().mapToDouble(Breakdown::waiting).min().orElseThrow();
    Breakdown divided = mean.withPreparation(run).withDriver(run).withSharedCores(run, cores);
    return run.mode().equals("gossip")
        ? divided.withMessagesInFlight(
            leastWaiting, run.slowdown() == null ? JITTER : JITTER_OF_DELAYS)
        : divided;
  }

  /**
   * L-BFGS first computes feature statistics, which its timeline shows as a first span of waiting.
   */
  private Breakdown withPreparation(Run run) {
    List<RunsFile.Span> spans =
        run.timeline() == null || !run.mode().equals("sync")
            ? List.of()
            : run.timeline().workers().get(0).spans();
    double prepared =
        spans.isEmpty() || !spans.get(0).activity().equals("waiting")
            ? 0
            : Math.min(waiting, spans.get(0).end());
    return new Breakdown(computing + prepared, communicating, waiting - prepared, scheduling);
  }

  /** The timeline of Spark jobs shows scheduling and the driver's updates as communication. */
  private Breakdown withDriver(Run run) {
    Long launch = run.counters().get("schedulingMicros");
    Long driver = run.counters().get("driverMicros");
    if (launch == null || driver == null) {
      return this;
    }
    double scheduled = Math.min(communicating, (double) launch / 1e6);
    double updating = Math.min(communicating - scheduled, (double) driver / 1e6);
    return new Breakdown(
        computing + updating, communicating - scheduled - updating, waiting, scheduled);
  }

  /** A worker that waits while others compute on its core is limited by computing. */
  private Breakdown withSharedCores(Run run, @Nullable Integer cores) {
    if (cores == null || cores >= run.workers().size() || run.slowdown() != null) {
      return this;
    }
    double queued = Math.min(waiting, ((double) run.workers().size() / cores - 1) * computing);
    return new Breakdown(computing + queued, communicating, waiting - queued, scheduling);
  }

  /**
   * A gossip node cannot tell a late neighbor from a slow message. What even the slowest node waits
   * is the network, as far as jitter cannot explain it.
   */
  private Breakdown withMessagesInFlight(double leastWaiting, double jitter) {
    double inFlight = Math.max(0, Math.min(leastWaiting, waiting) - jitter * computing);
    return new Breakdown(computing, communicating + inFlight, waiting - inFlight, scheduling);
  }

  double total() {
    return computing + communicating + waiting + scheduling;
  }

  Breakdown times(double factor) {
    return new Breakdown(
        factor * computing, factor * communicating, factor * waiting, factor * scheduling);
  }

  private Breakdown scaledTo(double seconds) {
    return total() > 0 ? times(seconds / total()) : ZERO;
  }

  private Breakdown plus(Breakdown other) {
    return new Breakdown(
        computing + other.computing,
        communicating + other.communicating,
        waiting + other.waiting,
        scheduling + other.scheduling);
  }
}
