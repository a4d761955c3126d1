package dev.triptych.sync;

import static dev.triptych.core.Arguments.check;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Desk.Question;
import dev.triptych.spark.worker.TaskWait;
import dev.triptych.spark.worker.Worker;
import dev.triptych.sync.StepTimeline.Tally;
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
  private final TaskLink link;
  private final HostedWorkers hosted;
  private final Duration maxWait;
  private final List<Slot> slots;
  private final ExecutorService threads;
  private volatile @Nullable Current current;
  // Completed by the first failure only.
  private final CompletableFuture<Used> failure = new CompletableFuture<>();

  /** A worker's mini-batch of a step is ready. */
  private record Ready(long step, int worker) implements Question<Question.Noted> {}

  /** Asks whose mini-batches make up a step; answered once that is decided. */
  private record WhoIsUsed(long step) implements Question<Used> {}

  private record Used(List<Integer> workers) {}

  /** The step that is under way, and the weights that its gradients are taken at. */
  private record Current(Workers.Round round, double[] weights) {}

  BackupWorkers(TaskLink link, HostedWorkers hosted, StepTimeline timeline) {
    this.link = link;
    this.hosted = hosted;
    this.maxWait = link.task.plan().maxWait();
    this.slots =
        hosted.workers().stream()
            .map(each -> new Slot(each, timeline.tally(each.index())))
            .toList();
    this.threads = ThreadUtils.newDaemonFixedThreadPool(slots.size(), "triptych-worker");
  }

  /** Lets the driver decide the steps of a job, from {@code firstStep} on. */
  static void serve(Desk desk, TrainingPlan plan, long firstStep) {
    int numWorkers = plan.settings().run().numWorkers();
    int numUsed = numWorkers - plan.settings().backupWorkers();
    Decisions decisions = new Decisions(new FirstArrivals(numWorkers, numUsed, firstStep));
    desk.listen(Ready.class, decisions::arrive);
    desk.answer(
        WhoIsUsed.class,
        question -> decisions.await(question.step, desk.address().runId(), plan.maxWait()));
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
    long step = round.firstBatch();
    CompletableFuture<Used> decided =
        link.send("the decision of step " + step, new WhoIsUsed(step), maxWait.plusSeconds(5));
    TaskWait.forValue(CompletableFuture.anyOf(decided, failure));

    Set<Integer> used = new HashSet<>(decided.join().workers);
    double[] shares = link.task.plan().batches().shares();
    double usedShares = used.stream().mapToDouble(worker -> shares[worker]).sum();
    for (Slot slot : slots) {
      if (used.contains(slot.worker.index())) {
        for (int j = 0; j < sum.length; j++) {
          sum[j] += slot.part[j] / usedShares;
        }
        slot.tally.usedBatches++;
      }
    }
  }

  /** Interrupts the workers that still compute; what they have begun is dropped. */
  @Override
  public void close() throws InterruptedException {
    threads.shutdownNow();
    threads.awaitTermination(10, TimeUnit.SECONDS);
  }

  /** A worker and the mini-batch that it has begun. */
  private final class Slot {
    private final Worker worker;
    private final Tally tally;
    // Of the step that it was told to be ready for; the driver's decision comes after it.
    private volatile double[] part = {};
    // Guarded by this.
    private boolean busy;

    Slot(Worker worker, Tally tally) {
      this.worker = worker;
      this.tally = tally;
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
          tally.begunBatches++;
          HostedWorkers.Part computed = hosted.part(done.weights, done.round, worker);
          tally.busySeconds += computed.turn().seconds();
          part = computed.values();
        } while (isLate(done));
        Ready ready = new Ready(done.round.firstBatch(), worker.index());
        var unused =
            link.send("worker " + ready.worker + " at step " + ready.step, ready, maxWait)
                .whenComplete((noted, lost) -> fail(lost));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } catch (RuntimeException | Error e) {
        fail(e);
      }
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

  /** The driver's side, which lets tasks wait for {@link FirstArrivals}. Thread-safe. */
  private static final class Decisions {
    private final FirstArrivals arrivals;
    private CompletableFuture<Used> decision = new CompletableFuture<>();

    Decisions(FirstArrivals arrivals) {
      this.arrivals = arrivals;
    }

    synchronized void arrive(Ready ready) {
      if (arrivals.arrive(ready.worker, ready.step)) {
        decision.complete(new Used(arrivals.latest()));
        decision = new CompletableFuture<>();
      }
    }

    synchronized CompletableFuture<Used> await(long step, String runId, Duration maxWait) {
      long ahead = arrivals.current() - step;
      // Nobody goes on before all tasks have added up.
      check(
          ahead == 0 || ahead == 1,
          "a task is at step %s, the others at %s",
          step,
          arrivals.current());
      if (ahead == 1) {
        return completedFuture(new Used(arrivals.latest()));
      }
      return decision
          .copy()
          .orTimeout(maxWait.toMillis(), TimeUnit.MILLISECONDS)
          .exceptionally(
              timeout -> {
                throw new IllegalStateException(
                    "run %s: mini-batches of step %d were not ready within %d ms: those of workers %s"
                        .formatted(runId, step, maxWait.toMillis(), missing()));
              });
    }

    private synchronized List<Integer> missing() {
      return arrivals.missing();
    }
  }
}
