package dev.triptych.sync;

import dev.triptych.core.training.SpanRecorder;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.Timeline;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.Versions;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.sync.ObservedWorkers.Ending;
import dev.triptych.sync.StepTimeline.Tally;
import dev.triptych.sync.SyncSettings.Aggregation;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Collects what a synchronous run tells about itself. */
final class SyncReport {
  final Map<String, String> settings;
  final Map<String, Long> counters = new TreeMap<>();
  private final SyncSettings sync;
  private final TrainingData data;

  SyncReport(SyncSettings sync, TrainingData data) {
    this.sync = sync;
    this.data = data;
    this.settings = new LinkedHashMap<>(sync.run().inWords());
    settings.put("sync-algorithm", sync.algorithm().optionName());
    if (sync.algorithm() == SyncSettings.Algorithm.LOCAL_SGD) {
      settings.put("local-steps", String.valueOf(sync.localSteps()));
    }
    if (sync.algorithm().searchesLines()) {
      settings.keySet().removeAll(List.of("step-size", "schedule", "optimizer", "batch"));
      settings.put("tolerance", String.valueOf(sync.stop().tolerance()));
    }
    settings.put("aggregation", sync.aggregation().optionName());
    settings.put(
        "bytes",
        sync.aggregation() == Aggregation.TREE
            ? "payload of broadcasts and results: at most 2 x tasks x weights a step"
            : sync.run().steps().local().sendsChanges()
                ? "payload between tasks: the changed rows in float32"
                : "payload between tasks: 2 x (tasks - 1) x weights a step");
    if (sync.backupWorkers() > 0) {
      settings.put("backup-workers", String.valueOf(sync.backupWorkers()));
    }
  }

  TrainingRun run(
      int numTasks,
      Ending end,
      double @Nullable [] weights,
      TrainingRun.Participants participants) {
    settings.put("tasks", String.valueOf(numTasks));
    return new TrainingRun(
        new TrainingRun.Description(
            "sync",
            sync.algorithm().optionName(),
            settings,
            sync.run().seed(),
            Versions.here(data.blocks().context())),
        end.reason(),
        end.reason() == StopReason.DIVERGED ? (Long) end.updates() : null,
        weights,
        end.trace(),
        new TrainingRun.Totals(
            end.seconds(), end.updates(), end.bytes(), end.bytes(), null, counters),
        participants);
  }

  /** Adds final weights from tasks. Only they have a test metric: the tasks lack the test set. */
  static TrainingRun withResult(
      TrainingRun run, double @Nullable [] weights, @Nullable Double testMetric) {
    List<TracePoint> trace = new ArrayList<>(run.trace());
    TracePoint last = trace.remove(trace.size() - 1);
    trace.add(new TracePoint(last.progress(), last.objective(), testMetric));
    return run.withTrace(trace).withWeights(weights);
  }

  /**
   * Describes workers that waited whenever they did not compute.
   *
   * @param timeline null if their spans do not cover the run
   */
  static TrainingRun.Participants participants(
      List<Tally> tallies,
      double seconds,
      @Nullable Function<List<SpanRecorder>, Timeline> timeline) {
    List<TrainingRun.WorkerActivity> workers = new ArrayList<>();
    for (Tally each : tallies) {
      double waiting = Math.max(0, seconds - each.busySeconds);
      workers.add(
          new TrainingRun.WorkerActivity(each.worker, each.usedBatches, each.busySeconds, waiting));
    }
    List<SpanRecorder> spans = tallies.stream().map(each -> each.spans).toList();
    return new TrainingRun.Participants(
        workers, timeline == null ? null : timeline.apply(spans), List.of());
  }
}
