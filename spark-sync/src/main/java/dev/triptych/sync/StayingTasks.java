package dev.triptych.sync;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.cluster.Timeouts;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import dev.triptych.spark.evaluate.Validator;
import dev.triptych.spark.worker.Gang;
import dev.triptych.spark.worker.GangLaunch;
import dev.triptych.spark.worker.Worker;
import dev.triptych.spark.worker.WorkerGroup;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntFunction;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A run in long-running tasks. When one is lost, the driver starts all of them again from the
 * latest {@link RecoveryPoint}. It keeps such points only while they are small beside its heap, so
 * a model that the driver could not hold still trains, and restarts from the beginning.
 */
final class StayingTasks {
  private static final Logger LOG = LoggerFactory.getLogger(StayingTasks.class);

  /** A point is copied several times on its way to the driver. */
  private static final int HEAP_PER_POINT = 16;

  private static final long MAX_POINT_BYTES = 512L << 20;

  private final String runId = "sync-" + UUID.randomUUID().toString().substring(0, 8);
  private final TrainingPlan plan;
  private final TrainingData data;
  private final Work work;
  private final ProgressListener progress;
  private final RunSettings run;
  private final JavaSparkContext spark;
  private final boolean savesPoints;
  private final SyncCheckpoints checkpoints;
  private final Gang gang;
  private final WeightUpload upload;
  private final @Nullable TaskValidation validation;
  private byte @Nullable [] point;
  private Progress start = new Progress(0, 0, 0, 0);
  private long clockNanos;
  private int numJobs;
  private int numRestarts;
  private int lossesWithoutProgress;

  /** The workers of a run, what their tasks do, and whether they send recovery points. */
  record Work(
      IntFunction<WorkerGroup> grouping, StayingTask.Program program, boolean isRecoverable) {}

  StayingTasks(
      TrainingPlan plan,
      TrainingData data,
      Work work,
      long preparationNanos,
      ProgressListener progress) {
    this.plan = plan;
    this.data = data;
    this.work = work;
    this.progress = progress;
    this.run = plan.settings().run();
    this.spark = JavaSparkContext.fromSparkContext(data.blocks().context());
    this.savesPoints = work.isRecoverable() && hasRoomForPoints();
    this.upload = new WeightUpload(plan.numParameters());
    Validator validator = progress.validator();
    this.validation = validator == null ? null : new TaskValidation(validator, run.numWorkers());
    this.checkpoints = new SyncCheckpoints(plan, data, validator);
    RecoveryPoint saved = checkpoints.read();
    if (saved != null) {
      continueFrom(saved.encode());
    }
    this.clockNanos += preparationNanos;
    this.gang = new Gang(spark.sc(), run, work.grouping());
  }

  static TrainingRun train(
      TrainingPlan plan, TrainingData data, long preparationNanos, ProgressListener progress) {
    Work work = new Work(slots -> WorkerGroup.of(data, slots), StayingTask::trainOnRows, true);
    StayingTasks tasks = new StayingTasks(plan, data, work, preparationNanos, progress);
    return tasks.result(tasks.run());
  }

  private boolean hasRoomForPoints() {
    long heap = Runtime.getRuntime().maxMemory();
    if (!spark.isLocal()) {
      heap = Math.min(heap, (long) spark.sc().executorMemory() << 20);
    }
    long limit = Math.min(MAX_POINT_BYTES, heap / HEAP_PER_POINT);
    boolean fits = plan.recoveryBytes() <= limit;
    require(
        fits || plan.settings().checkpoints() == null,
        "%s: a checkpoint takes %d MB, but with %s %s at most %d MB pass"
            + " through the driver (1/16 of the smallest heap, up to 512 MB); raise"
            + " spark.driver.memory and spark.executor.memory, or choose %3$s tree",
        Setting.CHECKPOINT_DIR,
        plan.recoveryBytes() >> 20,
        Setting.AGGREGATION,
        plan.settings().aggregation().optionName(),
        limit >> 20);
    return fits;
  }

  private void continueFrom(byte[] encoded) {
    point = encoded;
    start = RecoveryPoint.decode(encoded, plan.numParameters()).progress();
    clockNanos = Math.round(start.seconds() * 1e9);
  }

  /** Trains, with restarts, and returns the results of the last job. */
  List<TaskResult> run() {
    int maxLosses = Timeouts.maxFailures(spark.sc().conf());
    while (true) {
      try {
        return gang.run(this::runJob);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new IllegalStateException("interrupted while waiting for task slots", e);
      } catch (StayingJob.LostTaskException e) {
        if (++lossesWithoutProgress >= maxLosses) {
          throw StayingJob.stopped(
              "run %s stops after %d losses without progress (spark.task.maxFailures): %s"
                  .formatted(runId, lossesWithoutProgress, e.getMessage()),
              e);
        }
        numRestarts++;
        LOG.warn("run {} restarts after update {}: {}", runId, start.updates(), e.getMessage());
        restoreRows();
      }
    }
  }

  private List<TaskResult> runJob(WorkerGroup workers, GangLaunch launch) {
    String jobId = numJobs == 0 ? runId : runId + "-" + numJobs;
    numJobs++;
    Broadcast<byte[]> from = point == null ? null : spark.broadcast(point);
    try (StayingJob job =
        new StayingJob(jobId, spark, plan, workers, launch, start.updates(), upload, validation)) {
      TaskReports reports = job.reports();
      try {
        return job.run(
            new StayingTask(
                work.program(),
                plan,
                job.address(),
                plan.initialWeights(),
                from,
                workers.numTasks(),
                clockNanos,
                savesPoints),
            sums -> {
              writeCheckpoint(reports);
              double epochs = start.epochs() + sums * plan.batches().epochsPerStep();
              progress.progressed(Math.min(run.epochs(), epochs), run.epochs());
            });
      } catch (StayingJob.LostTaskException e) {
        TaskReports.Saved latest = reports.latest();
        if (latest != null) {
          continueFrom(latest.point());
          lossesWithoutProgress = 0;
        }
        clockNanos += System.nanoTime() - reports.savedNanos(); // Lost work counts as time.
        throw e;
      } finally {
        if (!Thread.currentThread().isInterrupted()) {
          writeCheckpoint(reports);
        }
      }
    } finally {
      if (from != null && !spark.sc().isStopped()) {
        from.unpersist(false);
      }
    }
  }

  private void writeCheckpoint(TaskReports reports) {
    TaskReports.Saved due = reports.takeCheckpoint();
    if (due != null) {
      checkpoints.write(due.epochs(), due.point());
    }
  }

  /** Recomputes lost partitions in an ordinary job, whose tasks Spark can retry one by one. */
  private void restoreRows() {
    WatchedJob.run(
        spark,
        "restoring the rows of run " + runId,
        run.maxWait(),
        work.grouping().apply(run.numWorkers()).results(StayingTasks::readRows)::count);
  }

  private static boolean readRows(List<Worker> workers) {
    workers.forEach(worker -> worker.rows().forEach(block -> {}));
    return true;
  }

  /** Returns the final weights of a model-parallel run: the last, or the best validated ones. */
  SparseWeights select(TaskResult first, SparseWeights last) {
    return validation == null
        ? last
        : validation.best(first.trace.get(first.trace.size() - 1).progress(), last);
  }

  TrainingRun result(List<TaskResult> results) {
    TaskResult first = results.get(0);
    TaskResult all = new TaskResult(run.numWorkers());
    all.takeOver(results);
    long begun = results.stream().flatMapToLong(each -> Arrays.stream(each.begunBatches)).sum();
    // Workers' activities cover the last job only.
    boolean isWhole = point == null && numRestarts == 0;

    double[] weights = first.hasSentWeights ? upload.weights() : null;
    List<TracePoint> trace = trace(first, weights);
    TracePoint last = trace.get(trace.size() - 1);
    progress.progressed(Math.min(run.epochs(), last.epochs()), run.epochs());
    return new TrainingRun(
        SyncReport.description(plan.settings(), data, results.size(), recoveryInWords()),
        first.reason,
        first.reason == StopReason.DIVERGED ? (Long) first.updates : null,
        weights,
        trace,
        new TrainingRun.Totals(
            first.seconds,
            first.updates,
            first.bytes,
            first.bytes,
            null,
            plan.settings().backupWorkers() == 0
                ? Map.of()
                : Map.of("droppedGradients", begun - Arrays.stream(all.usedBatches).sum())),
        new TrainingRun.Participants(
            SyncReport.activities(
                all.usedBatches,
                all.busySeconds,
                isWhole ? first.seconds : first.seconds - clockNanos / 1e9),
            all.recorders.isEmpty() || !isWhole
                ? null
                : work.program().timeline(List.copyOf(all.recorders.values())),
            List.of()));
  }

  private Map<String, String> recoveryInWords() {
    Map<String, String> words = checkpoints.inWords();
    if (numRestarts > 0) {
      words.put("restarts", String.valueOf(numRestarts));
    }
    return words;
  }

  /**
   * With the test metric of the final weights only: the test examples are not where weights are.
   */
  private List<TracePoint> trace(TaskResult result, double @Nullable [] weights) {
    Objective objective = plan.batches().objective();
    double[] metrics =
        weights == null
            ? new double[0]
            : SnapshotEvaluator.testMetrics(objective.model(), data, List.of(weights));
    List<TracePoint> trace = new ArrayList<>(result.tracePoints());
    if (metrics.length > 0) {
      SyncReport.setFinalMetric(trace, metrics[0]);
    }
    return trace;
  }
}
