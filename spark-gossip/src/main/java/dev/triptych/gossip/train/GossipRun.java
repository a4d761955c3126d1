package dev.triptych.gossip.train;

import dev.triptych.core.Setting;
import dev.triptych.core.model.Objective;
import dev.triptych.core.stealing.WorkScheduler;
import dev.triptych.core.timeline.SpanRecorder;
import dev.triptych.core.timeline.Timeline;
import dev.triptych.core.training.PlateauRule;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Snapshot;
import dev.triptych.core.training.StalenessHistogram;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TargetRule;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.gossip.algorithm.RoundAlgorithm;
import dev.triptych.gossip.mixing.TopologyReport;
import dev.triptych.gossip.pairing.StepBudget;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.Versions;
import dev.triptych.spark.checkpoint.Checkpoints;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.Validator;
import dev.triptych.spark.rdd.BlockStore;
import dev.triptych.spark.worker.WorkerGroup;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.IntToLongFunction;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The driver's side of one run. It trains in segments, one Spark job each; in between, the clock
 * stands still and the weights are evaluated.
 *
 * <p>An update is a round, between two of which a run can be saved. Without rounds (AD-PSGD) it is
 * one node's step: the driver hands out steps and looks on; a slow node holds nobody up, and of the
 * steps that the epochs ask for it does as many as it can.
 */
final class GossipRun {
  private static final Logger log = LoggerFactory.getLogger(GossipRun.class);

  private final Objective objective;
  private final TrainingData data;
  private final GossipSettings settings;
  private final RunSettings run;
  private final ProgressListener progress;
  private final JavaSparkContext spark;
  private final Nodes nodes;
  private final @Nullable Validator validator;
  private final @Nullable StepBudget budget; // without rounds
  private final double epochsPerUpdate;
  private final long totalUpdates;
  private final GossipTrace trace;
  private final RunStates states;
  private final List<NodeTally> tallies = new ArrayList<>();
  private double clockSeconds;
  private int numCheckpoints;
  private int numRestarts;
  private boolean isResumed;

  GossipRun(
      Objective objective,
      TrainingData data,
      GossipSettings settings,
      ProgressListener progress,
      Nodes nodes) {
    this.objective = objective;
    this.data = data;
    this.settings = settings;
    this.run = settings.run();
    this.progress = progress;
    this.spark = JavaSparkContext.fromSparkContext(data.blocks().context());
    this.nodes = nodes;
    this.validator = progress.validator();
    this.isResumed = settings.resumeFrom() != null;
    boolean inRounds = settings.algorithm() instanceof RoundAlgorithm;
    this.budget = inRounds ? null : new StepBudget(run.numWorkers());
    this.epochsPerUpdate = data.epochsPerStep(run.batchSize()) / (inRounds ? 1 : run.numWorkers());
    this.totalUpdates = Math.max(1, Math.round(run.epochs() / epochsPerUpdate));
    this.trace = new GossipTrace(objective, data, run.target());
    this.states =
        new RunStates(spark.sc(), settings.graph().mixing(), objective.initialWeights(run.seed()));
    for (int node = 0; node < run.numWorkers(); node++) {
      tallies.add(new NodeTally(node));
    }
  }

  TrainingRun run() {
    try (states) {
      return resumeAndRun();
    }
  }

  /**
   * Returns a run from the latest checkpoint or the beginning, whose clock continues this one's.
   */
  GossipRun restarted() {
    Checkpoints saving = settings.checkpoints();
    GossipSettings next =
        saving != null && numCheckpoints > 0
            ? settings.withDurability(saving, saving.directory())
            : settings;
    log.warn(
        "all node states are lost; restarting from the {}",
        next.resumeFrom() == null ? "beginning" : "latest checkpoint");
    GossipRun restarted = new GossipRun(objective, data, next, progress, nodes);
    restarted.clockSeconds = clockSeconds + nodes.takeLostSeconds();
    restarted.numCheckpoints = numCheckpoints;
    restarted.numRestarts = numRestarts + 1;
    restarted.isResumed = isResumed;
    return restarted;
  }

  private TrainingRun resumeAndRun() {
    long done = 0;
    if (settings.resumeFrom() != null) {
      RunCheckpoints.Progress saved = checkpoints(Setting.RESUME, settings.resumeFrom()).read();
      done = saved.round();
      clockSeconds = Math.max(clockSeconds, saved.seconds());
      trace.goOnFrom(saved.trace());
      log.info("resuming from {} after {} rounds", settings.resumeFrom(), done);
    }
    Checkpoints saving = settings.checkpoints();
    if (saving == null) {
      return run(done, null, null);
    }
    return run(
        done,
        checkpoints(Setting.CHECKPOINT_DIR, saving.directory()),
        new CheckpointCuts(saving, epochsPerUpdate, totalUpdates, System.nanoTime()));
  }

  private RunCheckpoints checkpoints(Setting option, String path) {
    NodeParts parts =
        new NodeParts(
            spark, WorkerGroup.of(data, nodes.numTasks()), new NodePartFormat(objective, run));
    return RunCheckpoints.at(option, path, data, settings, parts, states, tallies);
  }

  private TrainingRun run(
      long first, @Nullable RunCheckpoints checkpoints, @Nullable CheckpointCuts cuts) {
    long done = first;

    while (done < totalUpdates) {
      long stop = run.nextStop(done, totalUpdates);
      long end = stop;
      if (cuts != null) {
        end = Math.min(end, cuts.after(done, clockSeconds, System.nanoTime()));
      }
      long numValues = (long) objective.model().numParameters() * run.numWorkers();
      SnapshotPlan plan = SnapshotPlan.of(run, done, end, totalUpdates, numValues);
      boolean reached = false;
      // More than once if a segment ends early to leave an executor.
      while (done < end && !reached && divergedAt() == null) {
        SegmentResult result = train(done, end, plan);
        done = Objects.requireNonNullElse(result.endedEarlyAt, end);
        reached = evaluate(result);
      }
      boolean isOutOfTime = end < totalUpdates && run.isOutOfTime(clockSeconds);
      StopReason reason = TargetRule.stopReason(divergedAt() != null, reached, () -> isOutOfTime);
      if (reason != null) {
        return result(reason, done);
      } else if (end == stop && isOver()) {
        break;
      } else if (end < totalUpdates
          && checkpoints != null
          && cuts != null
          && cuts.isDue(done, System.nanoTime())) {
        if (validator != null) {
          validator.save();
        }
        boolean written =
            checkpoints.write(new RunCheckpoints.Progress(done, clockSeconds, trace.points()));
        numCheckpoints += written ? 1 : 0;
        cuts.saved(System.nanoTime());
      }
    }
    return result(StopReason.COMPLETED, done);
  }

  /** Validates the latest mean, and returns true if more training would not help. */
  private boolean isOver() {
    if (validator != null && run.budget().checksTrace()) {
      return validator.isOver();
    }
    return (validator != null
            && validator.check(trace.latest().progress(), trace.latest().weights()))
        || PlateauRule.hasConverged(trace.points(), run.budget().tolerance());
  }

  private void validateTracePoint(Snapshot mean) {
    if (validator != null && run.budget().checksTrace() && mean.progress().updates() > 0) {
      boolean unused = validator.check(mean.progress(), mean.weights());
    }
  }

  /** Counts and evaluates a segment; true if a snapshot reaches the target. */
  private boolean evaluate(SegmentResult result) {
    clockSeconds += nodes.takeLostSeconds();
    List<Snapshot> snapshots = snapshots(result);
    double secondsBefore = clockSeconds;
    for (NodeTally node : result.nodes.values()) {
      tallies.get(node.node).add(node, secondsBefore);
      clockSeconds = Math.max(clockSeconds, secondsBefore + node.seconds);
    }
    result.sums.clear(); // frees memory for the evaluation
    boolean reached = trace.add(snapshots, this::validateTracePoint);
    if (!snapshots.isEmpty()) {
      progress.evaluated(trace.points().get(trace.points().size() - 1));
    }
    return reached;
  }

  private List<Snapshot> snapshots(SegmentResult result) {
    long bytesBefore = sum(node -> node.bytesSent);
    List<Snapshot> snapshots = new ArrayList<>();
    result.sums.forEach(
        (due, sum) -> {
          Long update = updateOf(due, sum, result);
          if (update != null) {
            snapshots.add(sum.mean(update, update * epochsPerUpdate, clockSeconds, bytesBefore));
          }
        });
    return snapshots;
  }

  /** The update that a snapshot stands for; null if it cannot stand for all nodes. */
  private @Nullable Long updateOf(long due, RoundSum sum, SegmentResult result) {
    if (budget != null) {
      // The steps of all nodes; where a task's snapshots were lost with it, those that were due.
      return sum.numNodes() == run.numWorkers() ? sum.steps() : due;
    }
    // Where nodes stopped at different rounds, the last snapshots are not everybody's.
    long numThere = result.nodes.values().stream().filter(node -> node.since <= due).count();
    return result.numSnapshots.getOrDefault(due, 0) == numThere ? (Long) due : null;
  }

  /** Returns the round of each node after an update. */
  private IntToLongFunction roundsAt(long update) {
    return node -> budget == null ? update : budget.granted(node);
  }

  /** Trains all nodes from one update to another. */
  private SegmentResult train(long first, long end, SnapshotPlan plan) {
    if (budget != null) {
      budget.extendTo(end);
    }
    boolean continues = end < totalUpdates;
    // Each repetition follows the loss of at least one more state.
    for (int attempt = 0; attempt < run.numWorkers(); attempt++) {
      BlockStore output = states.newStore();
      SegmentResult result =
          nodes.train(
              new Segment(
                  objective,
                  settings,
                  first,
                  end,
                  epochsPerUpdate,
                  plan,
                  states.handles(),
                  output,
                  continues),
              budget);
      if (!result.mustRepeat) {
        long done = Objects.requireNonNullElse(result.endedEarlyAt, end);
        if (done < totalUpdates) {
          states.advance(result.stateHandles(output), roundsAt(done));
        }
        return result;
      }
      states.replaceLost(result.lostStates, roundsAt(first));
    }
    throw new IllegalStateException(
        "executors repeatedly failed to read the node states of update " + first);
  }

  private TrainingRun result(StopReason reason, long done) {
    Long divergedAt = divergedAt();
    long updates = divergedAt == null ? done : divergedAt;
    Snapshot last = trace.latest();
    if (!nodes.absent().isEmpty()) {
      log.warn(
          "the run ended without nodes {}; their rows are underrepresented in the model",
          nodes.absent());
    }
    progress.progressed(Math.min(run.epochs(), updates * epochsPerUpdate), run.epochs());
    StalenessHistogram staleness = new StalenessHistogram();
    tallies.forEach(node -> staleness.addAll(node.staleness));
    boolean inPairs = staleness.total() > 0;
    WorkScheduler.Tally stolen = nodes.stolen();
    Map<String, Long> counters = stolen == null ? new TreeMap<>() : stolen.counters();
    if (inPairs) {
      counters.put("averages", sum(node -> node.averages));
    }
    return new TrainingRun(
        new TrainingRun.Description(
            "gossip",
            settings.algorithm().name(),
            settingsInWords(),
            run.seed(),
            Versions.here(spark.sc())),
        reason,
        divergedAt,
        last.weights(),
        trace.points(),
        new TrainingRun.Totals(
            clockSeconds,
            updates,
            sum(node -> node.bytesSent),
            sum(node -> node.bytesReceived),
            inPairs ? staleness : null,
            counters),
        new TrainingRun.Participants(
            tallies.stream().map(NodeTally::activity).toList(),
            !isResumed && numRestarts == 0 ? timeline() : null,
            List.of()));
  }

  private Timeline timeline() {
    List<SpanRecorder> recorders = tallies.stream().map(node -> node.recorder).toList();
    recorders.forEach(recorder -> recorder.end(Math.round(clockSeconds * 1e9)));
    return Timeline.of(recorders);
  }

  /** The settings under their names on the command line, for results and reports. */
  private Map<String, String> settingsInWords() {
    Map<String, String> words = new LinkedHashMap<>(run.inWords());
    words.putAll(settings.graphInWords());
    words.put("tasks", String.valueOf(nodes.numTasks()));
    if (budget == null) {
      TopologyReport report =
          TopologyReport.of(settings.graph().topology(), settings.graph().mixing());
      words.put("spectral-gap", String.format(Locale.ROOT, "%.4g", report.spectralGap()));
      putUnlessEmpty(words, "no-consensus", Objects.requireNonNullElse(report.reason(), ""));
    }
    if (settings.checkpoints() != null) {
      words.put("checkpoints", String.valueOf(numCheckpoints));
    }
    putUnlessEmpty(words, "resumed", isResumed ? "yes" : "");
    putUnlessEmpty(words, "restarts", numRestarts == 0 ? "" : String.valueOf(numRestarts));
    putUnlessEmpty(words, "membership", String.join("; ", nodes.membership()));
    if (!nodes.executorsLeft().isEmpty()) {
      words.put("decommissioned-executors", nodes.executorsLeft().toString());
    }
    putUnlessEmpty(words, "underrepresented-workers", nodes(nodes.absent().stream()));
    putUnlessEmpty(words, "missed-nodes", nodes(tallies.stream().flatMap(n -> n.missed.stream())));
    putUnlessEmpty(
        words,
        "rejoined-nodes",
        nodes(tallies.stream().filter(node -> node.rejoined).map(node -> node.node)));
    return words;
  }

  private static String nodes(Stream<Integer> nodes) {
    List<Integer> ascending = nodes.distinct().sorted().toList();
    return ascending.isEmpty() ? "" : ascending.toString();
  }

  private static void putUnlessEmpty(Map<String, String> words, String name, String value) {
    if (!value.isEmpty()) {
      words.put(name, value);
    }
  }

  /** The earliest update at which a node saw divergence, or null. */
  private @Nullable Long divergedAt() {
    return tallies.stream()
        .map(node -> node.divergedAt)
        .filter(Objects::nonNull)
        .min(Long::compare)
        .orElse(null);
  }

  private long sum(ToLongFunction<NodeTally> count) {
    return tallies.stream().mapToLong(count).sum();
  }
}
