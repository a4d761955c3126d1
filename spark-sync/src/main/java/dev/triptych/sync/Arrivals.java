package dev.triptych.sync;

import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Desk.Question;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Decides at the run's desk, by {@link FirstArrivals}, which mini-batches a step is made of.
 * Thread-safe.
 */
final class Arrivals {
  private final String runId;
  private final Duration maxWait;
  // Guarded by itself.
  private final FirstArrivals arrivals;
  private CompletableFuture<Used> decision = new CompletableFuture<>();

  /**
   * @param maxWait longest time for a step to be decided
   */
  Arrivals(Desk desk, FirstArrivals arrivals, Duration maxWait) {
    this.runId = desk.address().runId();
    this.arrivals = arrivals;
    this.maxWait = maxWait;
    desk.answer(Ready.class, this::ready);
    desk.answer(WhoIsUsed.class, question -> decision(question.step()));
  }

  /** A worker's mini-batch of a step is ready. */
  record Ready(long step, int worker) implements Question<Question.Noted> {}

  /** Whose mini-batches make up a step? Answered once that is decided. */
  record WhoIsUsed(long step) implements Question<Used> {}

  /** The workers whose mini-batches make up a step, ascending. */
  record Used(List<Integer> workers) {}

  private CompletableFuture<Question.Noted> ready(Ready ready) {
    CompletableFuture<Used> decided = null;
    Used used = null;
    synchronized (arrivals) {
      if (arrivals.arrive(ready.worker(), ready.step())) {
        decided = decision;
        decision = new CompletableFuture<>();
        used = new Used(arrivals.latest());
      }
    }
    if (decided != null) {
      decided.complete(used);
    }
    return CompletableFuture.completedFuture(new Question.Noted());
  }

  private CompletableFuture<Used> decision(long step) {
    synchronized (arrivals) {
      long ahead = arrivals.current() - step;
      if (ahead < 0 || ahead > 1) {
        // Nobody goes on before all tasks have added up.
        throw new IllegalArgumentException(
            "a task is at step " + step + ", the others at " + arrivals.current());
      }
      if (ahead == 1) {
        return CompletableFuture.completedFuture(new Used(arrivals.latest()));
      }
      return decision
          .copy()
          .orTimeout(maxWait.toMillis(), TimeUnit.MILLISECONDS)
          .exceptionallyCompose(
              failure ->
                  CompletableFuture.failedFuture(
                      failure instanceof TimeoutException
                          ? new IllegalStateException(tooFew(step))
                          : failure));
    }
  }

  private String tooFew(long step) {
    synchronized (arrivals) {
      return "run %s: mini-batches of step %d were not ready within %d ms: those of workers %s"
          .formatted(runId, step, maxWait.toMillis(), arrivals.missing());
    }
  }
}
