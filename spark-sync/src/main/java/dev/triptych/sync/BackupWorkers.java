package dev.triptych.sync;

import dev.triptych.spark.transport.Desk.Question;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.worker.TaskWait;
import dev.triptych.spark.worker.Worker;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.spark.util.ThreadUtils;
import org.jspecify.annotations.Nullable;

/**
 * A task's workers, each on a thread of its own, where a step takes the first K of N mini-batches.
 * A worker that is late finishes what it has begun, which nobody uses, and begins again with the
 * weights of the step that is current then; meanwhile the task goes on without it. Used by one
 * thread.
 */
final class BackupWorkers implements AutoCloseable {
  private final HostedWorkers hosted;
  private final double[] shares;
  private final Endpoint endpoint;
  private final DeskAddress desk;
  private final Duration maxWait;
  private final List<Slot> slots;
  private final TaskResult result;
  private final ExecutorService threads;
  private volatile @Nullable Current current;
  // Completed by the first failure only.
  private final CompletableFuture<Arrivals.Used> failure = new CompletableFuture<>();

  BackupWorkers(TaskRun here) {
    TrainingPlan plan = here.task().plan();
    this.hosted = here.hosted();
    this.shares = plan.batches().shares();
    this.endpoint = here.ring().endpoint();
    this.desk = here.task().driver();
    this.maxWait = plan.maxWait();
    this.result = here.result();
    this.slots = hosted.workers().stream().map(Slot::new).toList();
    this.threads = ThreadUtils.newDaemonFixedThreadPool(slots.size(), "triptych-worker");
  }

  /**
   * Adds this task's part of the mean over the mini-batches that make up the step: each with its
   * share among those used, so that its expectation is the gradient whoever is dropped, as long as
   * who is slow does not depend on the examples.
   *
   * @param weights may change once this has returned, although late workers read them still
   */
  void addParts(double[] sum, double[] weights, Workers.Round round) throws InterruptedException {
    current = new Current(round, weights);
    slots.forEach(Slot::begin);
    Set<Integer> used = new HashSet<>(whoIsUsed(round.firstBatch()));
    double usedShares = used.stream().mapToDouble(worker -> shares[worker]).sum();
    for (Slot slot : slots) {
      int worker = slot.worker.index();
      if (used.contains(worker)) {
        for (int j = 0; j < sum.length; j++) {
          sum[j] += slot.part[j] / usedShares;
        }
        result.usedBatches[worker]++;
      }
    }
  }

  private List<Integer> whoIsUsed(long step) throws InterruptedException {
    CompletableFuture<Arrivals.Used> decided =
        desk.ask(
            endpoint,
            "the decision of step " + step,
            new Arrivals.WhoIsUsed(step),
            maxWait.plusSeconds(5));
    TaskWait.forValue(CompletableFuture.anyOf(decided, failure));
    return decided.join().workers();
  }

  /** Interrupts who is still at work; what they have begun is dropped. */
  @Override
  public void close() throws InterruptedException {
    threads.shutdownNow();
    threads.awaitTermination(10, TimeUnit.SECONDS);
  }

  /** The step that is under way, and the weights that its gradients are taken at. */
  private record Current(Workers.Round round, double[] weights) {}

  /** A worker and the mini-batch that it has begun. */
  private final class Slot {
    private final Worker worker;
    // Of the step that it was told to be ready for; the driver's decision comes after it.
    private volatile double[] part = new double[0];
    // Guarded by this.
    private boolean busy;

    Slot(Worker worker) {
      this.worker = worker;
    }

    /** Begins with the current step, unless an earlier one is still at work. */
    synchronized void begin() {
      if (!busy) {
        busy = true;
        threads.execute(this::run);
      }
    }

    private void run() {
      try {
        Current done;
        do {
          done = Objects.requireNonNull(current);
          compute(done);
        } while (isLate(done));
        long step = done.round.firstBatch();
        CompletableFuture<Question.Noted> unused =
            desk.ask(
                    endpoint,
                    "worker " + worker.index() + " at step " + step,
                    new Arrivals.Ready(step, worker.index()),
                    maxWait)
                .whenComplete((noted, lost) -> fail(lost));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } catch (RuntimeException | Error e) {
        fail(e);
      }
    }

    private void compute(Current step) throws InterruptedException {
      double[] sum = new double[step.round.length()];
      WorkerTimes times = new WorkerTimes(shares.length);
      result.begunBatches[worker.index()]++;
      hosted.addPart(sum, step.weights, step.round, worker, times);
      result.busySeconds[worker.index()] += times.busySeconds[worker.index()];
      part = sum;
    }

    private synchronized boolean isLate(Current done) {
      busy = current != done;
      return busy;
    }

    private void fail(@Nullable Throwable e) {
      if (e != null) {
        failure.completeExceptionally(e);
      }
    }
  }
}
