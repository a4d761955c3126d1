package dev.triptych.core.training;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The result of one run: weights, trace, reason for stopping and everything needed to explain or
 * repeat it. No Spark types.
 *
 * @param stopReason why it ended
 * @param divergedAtUpdate the update at which divergence was seen, if it was
 * @param weights final weights, length numParameters (gossip: the nodes' mean); null when nobody
 *     asked for them and they stayed where they were trained
 * @param trace evaluated snapshots, ascending in updates; the last one is of {@code weights}
 */
public record TrainingRun(
    Description description,
    StopReason stopReason,
    @Nullable Long divergedAtUpdate,
    double @Nullable [] weights,
    List<TracePoint> trace,
    Totals totals,
    Participants participants) {
  /**
   * What ran.
   *
   * @param mode {@code sync}, {@code async}, {@code gossip} or {@code mllib}
   * @param algorithm such as {@code sgd}, {@code asp}, {@code dpsgd}
   * @param settings in the words of the command line
   * @param versions of Triptych, Spark, Java, BLAS
   */
  public record Description(
      String mode,
      String algorithm,
      Map<String, String> settings,
      long seed,
      Map<String, String> versions,
      ExecutedPlan plan) {
    /** Describes a run without a plan. */
    public Description(
        String mode,
        String algorithm,
        Map<String, String> settings,
        long seed,
        Map<String, String> versions) {
      this(mode, algorithm, settings, seed, versions, ExecutedPlan.NONE);
    }
  }

  /**
   * What was counted in the whole run.
   *
   * @param seconds on the training clock
   * @param updates optimizer updates applied (gossip: rounds)
   * @param bytesSent payload bytes sent by all parties
   * @param bytesReceived payload bytes received by all parties
   * @param staleness of applied gradients, asynchronous only
   * @param counters what else a mode counts, such as {@code discardedGradients}, by name
   */
  public record Totals(
      double seconds,
      long updates,
      long bytesSent,
      long bytesReceived,
      @Nullable StalenessHistogram staleness,
      Map<String, Long> counters) {}

  /**
   * What workers and servers did.
   *
   * @param workers each one's share
   * @param timeline what each worker did when, where that was recorded
   * @param shards what each shard had to do, where there are servers
   */
  public record Participants(
      List<WorkerActivity> workers, @Nullable Timeline timeline, List<ShardLoad> shards) {}

  public Map<String, String> settings() {
    return description.settings();
  }

  public double trainSeconds() {
    return totals.seconds();
  }

  public long updates() {
    return totals.updates();
  }

  public long bytesSent() {
    return totals.bytesSent();
  }

  public @Nullable StalenessHistogram staleness() {
    return totals.staleness();
  }

  public Map<String, Long> counters() {
    return totals.counters();
  }

  public List<WorkerActivity> workers() {
    return participants.workers();
  }

  /** Mini-batch gradients computed and used by all workers. */
  public long batches() {
    return workers().stream().mapToLong(WorkerActivity::batches).sum();
  }

  /** Marks the same run as diverged at an update. */
  TrainingRun divergedAt(long update) {
    return new TrainingRun(
        description, StopReason.DIVERGED, update, weights, trace, totals, participants);
  }

  /** Returns the same run with another reason for its end, unless it has diverged. */
  public TrainingRun withStopReason(StopReason reason) {
    return stopReason == StopReason.DIVERGED
        ? this
        : new TrainingRun(description, reason, null, weights, trace, totals, participants);
  }

  /**
   * Returns a diverged run as a complete one that has only its first trace point, and no weights.
   */
  public TrainingRun discarded() {
    return new TrainingRun(
        description, StopReason.COMPLETED, null, null, trace.subList(0, 1), totals, participants);
  }

  /** Returns the same run with one setting added or replaced. */
  public TrainingRun withSetting(String name, String value) {
    Map<String, String> settings = new LinkedHashMap<>(settings());
    settings.put(name, value);
    return with(settings, plan());
  }

  /** Returns the same run with further counters. */
  public TrainingRun withCounters(Map<String, Long> more) {
    Map<String, Long> counters = new LinkedHashMap<>(counters());
    counters.putAll(more);
    Totals old = totals;
    return with(
        new Totals(
            old.seconds, old.updates, old.bytesSent, old.bytesReceived, old.staleness, counters));
  }

  private TrainingRun with(Totals other) {
    return new TrainingRun(
        description, stopReason, divergedAtUpdate, weights, trace, other, participants);
  }

  public ExecutedPlan plan() {
    return description.plan();
  }

  /** Returns the same run with the plan that it executed. */
  public TrainingRun withPlan(ExecutedPlan plan) {
    return with(settings(), plan);
  }

  private TrainingRun with(Map<String, String> settings, ExecutedPlan plan) {
    Description old = description;
    return with(new Description(old.mode, old.algorithm, settings, old.seed, old.versions, plan));
  }

  /** Returns the same run with another description. */
  public TrainingRun with(Description other) {
    return new TrainingRun(
        other, stopReason, divergedAtUpdate, weights, trace, totals, participants);
  }

  /** Adds a phase that ends at these weights, and whose points count from its beginning. */
  public TrainingRun followedBy(Phase phase, double @Nullable [] result, List<TracePoint> points) {
    TracePoint last = last();
    Progress start = new Progress(totals.updates, totals.seconds, last.epochs(), totals.bytesSent);
    List<TracePoint> all = new ArrayList<>(trace);
    for (TracePoint point : points) {
      all.add(
          new TracePoint(
              start.plus(point.progress()),
              point.objective(),
              point.testMetric(),
              last.consensusDistance(),
              last.maxStaleness(),
              List.of(),
              point.validation()));
    }
    Progress end = all.get(all.size() - 1).progress();
    long received = totals.bytesReceived + end.bytes() - start.bytes();
    NavigableMap<Long, Phase> phases = new TreeMap<>(plan().phases());
    phases.put(start.updates() + 1, phase);
    return with(new Totals(
            end.seconds(), end.updates(), end.bytes(), received, totals.staleness, totals.counters))
        .withTrace(all)
        .withWeights(result)
        .withPlan(new ExecutedPlan(plan().decisions(), phases));
  }

  /** Returns the same run with other points at the same updates. */
  public TrainingRun withTrace(List<TracePoint> others) {
    return new TrainingRun(
        description, stopReason, divergedAtUpdate, weights, others, totals, participants);
  }

  /** The same run with its final weights in other coordinates. */
  public TrainingRun withWeights(double @Nullable [] others) {
    return new TrainingRun(
        description, stopReason, divergedAtUpdate, others, trace, totals, participants);
  }

  /**
   * The final weights of a run that collected them.
   *
   * @throws IllegalStateException if it did not
   */
  public double[] collectedWeights() {
    if (weights == null) {
      throw new IllegalStateException("the run did not collect its weights on the driver");
    }
    return weights;
  }

  /** Returns the point of the final weights. */
  public TracePoint last() {
    return trace.get(trace.size() - 1);
  }

  /** F(w) of the final weights. */
  public double finalObjective() {
    return last().objective();
  }

  /** Consensus distance at the end, gossip only. */
  public @Nullable Double consensusDistance() {
    return trace.isEmpty() ? null : last().consensusDistance();
  }

  /**
   * Seconds on the training clock when the objective first was at or below {@code target}, or null.
   */
  public @Nullable Double secondsTo(double target) {
    int first = TracePoint.firstAtOrBelow(target, trace);
    return first < 0 ? null : (Double) trace.get(first).seconds();
  }

  /** Returns true if the workers were replicas that took local steps. */
  public boolean hasReplicas() {
    return settings().containsKey(LocalSteps.CORES);
  }

  /**
   * What one shard of a parameter server had to do in a run.
   *
   * @param shard 0-based
   * @param server where it was, as host:port; null if it moved
   * @param parameters of its slice
   * @param updates applied
   * @param bytesReceived of requests
   * @param bytesSent of replies
   */
  public record ShardLoad(
      int shard,
      @Nullable String server,
      long parameters,
      long updates,
      long bytesReceived,
      long bytesSent) {}

  /**
   * What one worker did in a run.
   *
   * @param worker 0-based
   * @param batches mini-batches whose gradient was used
   * @param computeSeconds in the gradient, straggler delays included
   * @param waitSeconds waiting for messages: server replies, neighbours, or the end of a
   *     synchronous step
   * @param staleness of its own applied gradients, where that was counted
   */
  public record WorkerActivity(
      int worker,
      long batches,
      double computeSeconds,
      double waitSeconds,
      @Nullable StalenessHistogram staleness)
      implements Serializable {

    /** A worker whose gradients' staleness was not counted. */
    public WorkerActivity(int worker, long batches, double computeSeconds, double waitSeconds) {
      this(worker, batches, computeSeconds, waitSeconds, null);
    }
  }

  /**
   * The plan of a finished run, and which of its updates each phase made.
   *
   * @param phases by the first update of each; a phase that never began is absent
   */
  public record ExecutedPlan(List<Decision> decisions, NavigableMap<Long, Phase> phases) {
    /** For a run that a trainer made without the planner. */
    public static final ExecutedPlan NONE =
        new ExecutedPlan(List.of(), Collections.emptyNavigableMap());

    /** Returns the phase that led to a trace point. */
    public Phase phaseOf(TracePoint point) {
      Map.Entry<Long, Phase> phase = phases.floorEntry(point.updates());
      return phase == null ? Phase.MAIN : phase.getValue();
    }
  }
}
