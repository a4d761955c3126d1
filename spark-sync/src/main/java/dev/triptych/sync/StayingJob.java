package dev.triptych.sync;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.RunStoppedException;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.worker.GangLaunch;
import dev.triptych.spark.worker.Rendezvous;
import dev.triptych.spark.worker.WorkerGroup;
import java.util.List;
import java.util.Objects;
import java.util.function.LongConsumer;
import org.apache.spark.SparkException;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;

/** One Spark job of long-running tasks, seen from the driver. It ends at the first failure. */
final class StayingJob implements AutoCloseable {
  /** Most peers of a silent task time out together, which leaves few suspects running. */
  private static final long PEERS_TIME_OUT_NANOS = 3_000_000_000L;

  private final JavaSparkContext spark;
  private final TrainingPlan plan;
  private final WorkerGroup workers;
  private final GangLaunch launch;
  private final Desk desk;
  private final Rendezvous tasks;
  private final TaskReports reports;

  /** A task or a connection was lost. */
  static final class LostTaskException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    LostTaskException(String message) {
      super(message);
    }
  }

  StayingJob(
      String jobId,
      JavaSparkContext spark,
      TrainingPlan plan,
      WorkerGroup workers,
      GangLaunch launch,
      long firstStep,
      WeightUpload upload,
      @Nullable TaskValidation validation) {
    RunSettings run = plan.settings().run();
    this.desk = Desk.open(jobId);
    this.spark = spark;
    this.plan = plan;
    this.workers = workers;
    this.launch = launch;
    this.tasks = new Rendezvous(desk, workers.numTasks(), run.maxWait());
    this.reports = new TaskReports(desk);
    upload.serve(desk);
    if (validation != null) {
      validation.serve(desk, upload);
    }
    if (plan.settings().backupWorkers() > 0) {
      int numUsed = run.numWorkers() - plan.settings().backupWorkers();
      new Arrivals(desk, new FirstArrivals(run.numWorkers(), numUsed, firstStep), plan.maxWait());
    }
  }

  DeskAddress address() {
    return tasks.address();
  }

  TaskReports reports() {
    return reports;
  }

  /**
   * Runs the tasks and returns their results.
   *
   * @param poll called twice a second with the sums of the furthest task
   * @throws LostTaskException if a restart can help
   */
  List<TaskResult> run(StayingTask task, LongConsumer poll) {
    String runId = address().runId();
    task.program().serve(desk);
    List<TaskResult> results;
    try {
      results =
          WatchedJob.run(
              spark,
              "run " + runId + " with " + plan.settings().aggregation().optionName(),
              // The tasks themselves say sooner whom they waited for.
              plan.maxWait().plus(plan.settings().run().maxWait()),
              () -> {
                poll.accept(tasks.updates());
                throwIfFailed(PEERS_TIME_OUT_NANOS);
                return tasks.updates();
              },
              () -> workers.run(task));
    } catch (IllegalStateException e) {
      if (e.getCause() instanceof SparkException cause) { // Cancelled, or aborted by Spark.
        String reason = String.valueOf(cause.getMessage()).lines().findFirst().orElse("");
        throw stopped("run " + runId + " stops: " + reason, e);
      }
      throw e;
    }
    for (TaskResult result : results) {
      if (result.failure != null) {
        reports.add(new TaskReports.Failed(result.failure, result.failureKind));
        throwIfFailed(0);
      }
    }
    return results;
  }

  private void throwIfFailed(long graceNanos) {
    if (launch.isAborted()) {
      return; // The job is about to throw Spark's reason, and must not restart.
    }
    TaskReports.Failed failed = reports.failure();
    String run = "run " + address().runId();
    String lost = launch.lostTask();
    InvalidInputException invalid = launch.invalidInput();
    if (invalid != null) {
      throw invalid;
    }
    if (lost != null || (failed != null && failed.kind() == FailureKind.LOSS)) {
      throw new LostTaskException(lost != null ? lost : Objects.requireNonNull(failed).message());
    }
    if (failed != null && failed.kind() == FailureKind.ERROR) {
      throw new IllegalStateException(run + " failed: " + failed.message());
    }
    if (failed != null && reports.nanosSinceFailure() >= graceNanos) {
      List<String> silent = graceNanos == 0 ? List.of() : launch.runningTasks();
      throw new RunStoppedException(
          run
              + " stops: "
              + failed.message()
              + (silent.isEmpty()
                  ? ""
                  : "; tasks that have not ended: " + String.join(", ", silent)));
    }
  }

  static RunStoppedException stopped(String message, Exception cause) {
    RunStoppedException stopped = new RunStoppedException(message);
    stopped.initCause(cause);
    return stopped;
  }

  @Override
  public void close() {
    tasks.close();
  }
}
