package dev.triptych.sync;

import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.training.RunSettings;
import dev.triptych.spark.allreduce.AllReduceException;
import dev.triptych.spark.allreduce.RingAllReduce;
import dev.triptych.spark.rdd.HeapReservation;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RemoteFailureException;
import dev.triptych.spark.worker.HostClock;
import dev.triptych.spark.worker.Rendezvous;
import dev.triptych.spark.worker.TaskBody;
import dev.triptych.spark.worker.Worker;
import java.util.List;
import org.apache.spark.TaskContext;

/**
 * One task of a run without the driver: finds the others and runs the whole algorithm. Every task
 * has the same weights after every update, bit for bit, so all come to the same decisions without
 * asking. What fails is a result and not an exception: a task that Spark starts anew has none of
 * the weights, so the run ends, and its driver says why.
 *
 * @param driver where the tasks find each other
 * @param start where training starts
 * @param numTasks S
 * @param preparationNanos on the training clock, before the tasks began
 */
record StayingTask(
    TrainingPlan plan,
    DeskAddress driver,
    InitialWeights start,
    int numTasks,
    long preparationNanos)
    implements TaskBody<TaskResult> {
  @Override
  public TaskResult run(List<Worker> workers) throws Exception {
    String runId = driver.runId();
    int task = TaskContext.getPartitionId();
    int attempt = workers.get(0).attempt();
    if (attempt > 0) {
      throw new IllegalStateException(
          "run %s: task %d was lost, and training cannot continue without its weights"
              .formatted(runId, task));
    }
    RunSettings run = plan.settings().run();
    TaskResult result = new TaskResult(run.numWorkers());
    try (RingAllReduce ring =
        RingAllReduce.open(
            runId,
            numTasks,
            task,
            plan.maxWait(),
            handler -> Endpoint.open("all-reduce of run " + runId, 1, handler))) {
      try {
        ring.connect(
            Rendezvous.join(driver, ring.endpoint(), new int[] {task}, attempt, run.maxWait()));
        train(new HostedWorkers(workers, run.stragglers()), ring, task, result);
      } catch (Exception | Error e) {
        Throwable cause = e instanceof WorkerException && e.getCause() != null ? e.getCause() : e;
        ring.fail(cause);
        if (cause instanceof InterruptedException interrupted) {
          throw interrupted;
        }
        if (hasBackups()) {
          BackupWorkers.tellFailure(driver, ring.endpoint());
        }
        List<Integer> indices = workers.stream().map(Worker::index).toList();
        result.failure = "workers %s: %s".formatted(indices, cause);
        result.isConsequence =
            cause instanceof AllReduceException || cause instanceof RemoteFailureException;
      }
    }
    return result;
  }

  private void train(HostedWorkers hosted, RingAllReduce ring, int task, TaskResult result)
      throws InterruptedException {
    StepTimeline timeline = new StepTimeline(preparationNanos);
    TaskRun here = new TaskRun(this, hosted, ring, timeline, result);
    try (HeapReservation unused = new HeapReservation(plan.heapBytes());
        BackupWorkers backups = hasBackups() ? new BackupWorkers(here) : null) {
      int numParameters = plan.batches().objective().model().numParameters();
      timeline.resume(HostClock.nanos());
      Algorithm.Outcome outcome =
          plan.on(new TaskWorkers(here, backups))
              .run(start.toArray(numParameters), new TaskObserver(here));
      timeline.pause(HostClock.nanos());
      result.reason = outcome.reason();
      result.updates = outcome.updates();
      result.seconds = timeline.seconds();
      result.weights = task == 0 && plan.settings().weightsWanted() ? outcome.weights() : null;
      result.recorders = timeline.recorders();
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
