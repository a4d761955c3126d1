package dev.triptych.sync;

import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.timeline.SpanRecorder;
import dev.triptych.core.timeline.Timeline;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.allreduce.RingAllReduce;
import dev.triptych.spark.rdd.HeapReservation;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Desk.Question;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.TransportException;
import dev.triptych.spark.worker.HostClock;
import dev.triptych.spark.worker.Rendezvous;
import dev.triptych.spark.worker.TaskBody;
import dev.triptych.spark.worker.TaskWait;
import dev.triptych.spark.worker.Worker;
import java.io.Serializable;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.spark.TaskContext;
import org.apache.spark.TaskKilledException;
import org.apache.spark.broadcast.Broadcast;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One task of a run without the driver: finds the others and runs the whole algorithm. Every task
 * sees the same sums, bit for bit, so all come to the same decisions without asking. A failure is a
 * result and not an exception, because a retry by Spark would have no weights: the driver restarts
 * all tasks instead.
 *
 * @param driver where the tasks find each other
 * @param start where training starts
 * @param from an encoded {@link RecoveryPoint} to continue from instead, or null
 * @param numTasks S
 * @param clockNanos on the training clock, before the tasks began
 * @param savesPoints whether the driver has room for recovery points
 */
record StayingTask(
    Program program,
    TrainingPlan plan,
    DeskAddress driver,
    InitialWeights start,
    @Nullable Broadcast<byte[]> from,
    int numTasks,
    long clockNanos,
    boolean savesPoints)
    implements TaskBody<TaskResult> {
  private static final Logger LOG = LoggerFactory.getLogger(StayingTask.class);
  private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(5);

  /** What a task does once it is connected to the others. */
  interface Program extends Serializable {
    void train(StayingTask task, List<Worker> workers, RingAllReduce ring, TaskResult result)
        throws Exception;

    /** Answers the program's own questions; called on the driver before each job. */
    default void serve(Desk desk) {}

    /** Tells waiting from communication, in what the workers have recorded. */
    default Timeline timeline(List<SpanRecorder> recorders) {
      return Timeline.splitting(recorders);
    }
  }

  @Override
  public TaskResult run(List<Worker> workers) throws Exception {
    String runId = driver.runId();
    int task = TaskContext.getPartitionId();
    RunSettings run = plan.settings().run();
    if (workers.get(0).attempt() > 0) {
      // A retry or a speculative copy idles until it is killed, which Spark counts as no failure.
      TaskWait.forValue(
          new CompletableFuture<Boolean>()
              .completeOnTimeout(true, run.maxWait().toMillis(), TimeUnit.MILLISECONDS));
      throw new TaskKilledException("run " + runId + " uses only the first attempt of a task");
    }
    TaskResult result = new TaskResult(run.numWorkers());
    try (RingAllReduce ring =
        RingAllReduce.open(
            runId,
            numTasks,
            task,
            plan.maxWait(),
            // The driver gets only reports, and weights to validate or to save.
            handler ->
                Endpoint.open("all-reduce of run " + runId, 1, handler)
                    .metered(peer -> !peer.equals(driver.driver())))) {
      try {
        ring.connect(Rendezvous.join(driver, ring.endpoint(), new int[] {task}, 0, run.maxWait()));
        program.train(this, workers, ring, result);
      } catch (Exception | Error e) {
        Throwable cause = e instanceof WorkerException && e.getCause() != null ? e.getCause() : e;
        if (cause instanceof InterruptedException || TaskContext.get().isInterrupted()) {
          ring.fail(cause);
          throw new TaskKilledException("killed by Spark");
        }
        if (TaskContext.get().fetchFailed().isDefined()) {
          throw e; // Spark has to learn which shuffle output is gone; the driver then restarts.
        }
        List<Integer> indices = workers.stream().map(Worker::index).toList();
        result.failure = "workers %s: %s".formatted(indices, cause);
        result.failureKind = FailureKind.of(cause);
        report(new TaskReports.Failed(result.failure, result.failureKind), ring);
        ring.fail(cause);
      }
    }
    return result;
  }

  private void report(TaskReports.Failed failure, RingAllReduce ring) throws InterruptedException {
    try {
      TaskWait.forValue(driver.ask(ring.endpoint(), "a failure", failure, REPORT_TIMEOUT));
    } catch (TransportException e) {
      LOG.info(
          "run {}: the task's result will report its failure: {}", driver.runId(), e.toString());
    }
  }

  /** The data-parallel {@link Program}. */
  void trainOnRows(List<Worker> workers, RingAllReduce ring, TaskResult result)
      throws InterruptedException {
    HostedWorkers hosted = new HostedWorkers(workers, plan.settings().run().stragglers());
    StepTimeline timeline = new StepTimeline(clockNanos);
    TaskRun here = new TaskRun(this, hosted, ring, timeline, result);
    try (HeapReservation unused = new HeapReservation(plan.heapBytes());
        BackupWorkers backups = hasBackups() ? new BackupWorkers(here) : null) {
      RecoveryPoint point =
          from == null ? null : RecoveryPoint.decode(from.value(), plan.numParameters());
      timeline.resume(HostClock.nanos());
      Algorithm.Outcome outcome =
          plan.run(new TaskWorkers(here, backups), start, point, new TaskObserver(here, point));
      timeline.pause(HostClock.nanos());
      result.reason = outcome.reason();
      result.updates = outcome.updates();
      result.seconds = timeline.seconds();
      if (here.isFirst() && plan.settings().weightsWanted()) {
        WeightUpload.send(this, ring, outcome.weights(), 0, outcome.weights().length, 0);
        result.hasSentWeights = true;
      }
      if (point == null) {
        result.recorders.putAll(timeline.recorders());
      }
    }
  }

  /** Asks the driver, and waits for its answer. */
  <A extends Record> A ask(RingAllReduce ring, String what, Question<A> question) {
    try {
      return TaskWait.forValue(driver.ask(ring.endpoint(), what, question, plan.maxWait()));
    } catch (InterruptedException e) {
      throw new WorkerException(e);
    }
  }

  private boolean hasBackups() {
    return plan.settings().backupWorkers() > 0;
  }

  /** Carries a checked exception of a worker, such as an interrupt, through the algorithm. */
  static final class WorkerException extends RuntimeException {
    WorkerException(Exception cause) {
      super(cause);
    }
  }
}
