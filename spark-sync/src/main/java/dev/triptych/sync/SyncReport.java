package dev.triptych.sync;

import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.core.training.TrainingRun.WorkerActivity;
import dev.triptych.spark.Versions;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** What a synchronous run tells about itself. */
final class SyncReport {
  private SyncReport() {}

  /** Adds the test metric of the final weights to the last point. */
  static void setFinalMetric(List<TracePoint> trace, @Nullable Double metric) {
    TracePoint last = trace.remove(trace.size() - 1);
    trace.add(new TracePoint(last.progress(), last.objective(), metric));
  }

  static TrainingRun.Description description(
      SyncSettings settings, TrainingData data, int numTasks, Map<String, String> recovery) {
    RunSettings run = settings.run();
    SyncSettings.Algorithm algorithm = settings.algorithm();
    Map<String, String> words = new LinkedHashMap<>(run.inWords());
    words.put("sync-algorithm", algorithm.optionName());
    if (algorithm == SyncSettings.Algorithm.LOCAL_SGD) {
      words.put("local-steps", String.valueOf(settings.localSteps()));
    }
    if (algorithm.searchesLines()) {
      words.keySet().removeAll(List.of("step-size", "schedule", "optimizer", "batch"));
      words.put("tolerance", String.valueOf(settings.stop().tolerance()));
    }
    words.put("aggregation", settings.aggregation().optionName());
    words.put(
        "bytes",
        settings.aggregation() == Aggregation.TREE
            ? "payload of broadcasts and results: at most 2 x tasks x weights a step"
            : run.steps().local().sendsChanges()
                ? "payload between tasks: the changed rows in float32"
                : "payload between tasks: 2 x (tasks - 1) x weights a step");
    if (settings.backupWorkers() > 0) {
      words.put("backup-workers", String.valueOf(settings.backupWorkers()));
    }
    words.put("tasks", String.valueOf(numTasks));
    words.putAll(recovery);
    return new TrainingRun.Description(
        "sync", algorithm.optionName(), words, run.seed(), Versions.here(data.blocks().context()));
  }

  /** Completes the report of a model-parallel run with its weights, if it has any. */
  static TrainingRun ofModelParallelism(
      TrainingRun run,
      TrainingPlan plan,
      TrainingData data,
      @Nullable SparseWeights weights,
      Map<String, Long> counters) {
    TrainingRun.Description old = run.description();
    Map<String, String> words = new LinkedHashMap<>(old.settings());
    words.remove("aggregation");
    words.put("parallelism", Parallelism.MODEL.optionName());
    words.put("bytes", "payload between tasks: 2 x (tasks - 1) x scores a step");
    List<TracePoint> trace = new ArrayList<>(run.trace());
    if (weights != null) {
      setFinalMetric(
          trace, SnapshotEvaluator.testMetric(plan.batches().objective().model(), data, weights));
    }
    return new TrainingRun(
        new TrainingRun.Description(old.mode(), old.algorithm(), words, old.seed(), old.versions()),
        run.stopReason(),
        run.divergedAtUpdate(),
        weights != null && plan.settings().weightsWanted()
            ? weights.toArray(plan.numParameters())
            : null,
        trace,
        new TrainingRun.Totals(
            run.trainSeconds(), run.updates(), run.bytesSent(), run.bytesSent(), null, counters),
        run.participants());
  }

  /** Returns the two parts of the time that a timeline of Spark jobs shows as communication. */
  static Map<String, Long> driverTimes(CountedWorkers workers, double seconds) {
    return new TreeMap<>(
        Map.of(
            "schedulingMicros",
            workers.schedulingNanos / 1000,
            "driverMicros",
            Math.max(0, Math.round(seconds * 1e6) - workers.sumNanos / 1000)));
  }

  /** Who does not compute waits. */
  static List<WorkerActivity> activities(long[] batches, double[] busySeconds, double seconds) {
    List<WorkerActivity> activities = new ArrayList<>();
    for (int worker = 0; worker < batches.length; worker++) {
      double busy = busySeconds[worker];
      activities.add(
          new WorkerActivity(worker, batches[worker], busy, Math.max(0, seconds - busy)));
    }
    return activities;
  }
}
