package dev.triptych.sync;

import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.Desk.Question;
import java.io.Serializable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Receives recovery points and failures from the long-running tasks of one job. Thread-safe. */
final class TaskReports {
  private final AtomicReference<@Nullable Saved> latest = new AtomicReference<>();
  private final AtomicReference<@Nullable Saved> unwritten = new AtomicReference<>();
  private final AtomicReference<@Nullable Failed> failure = new AtomicReference<>();
  private volatile long savedNanos = System.nanoTime();
  private volatile long failedNanos;

  /** An encoded {@link RecoveryPoint}, and whether it goes to the checkpoint directory too. */
  @SuppressWarnings("ArrayRecordComponent")
  record Saved(byte[] point, double epochs, boolean isCheckpoint)
      implements Question<Question.Noted> {}

  /** A task has failed. It reports that before its peers can notice. */
  record Failed(String message, FailureKind kind)
      implements Question<Question.Noted>, Serializable {}

  TaskReports(Desk desk) {
    desk.answer(
        Saved.class,
        saved -> {
          savedNanos = System.nanoTime();
          latest.set(saved);
          if (saved.isCheckpoint()) {
            unwritten.set(saved);
          }
          return CompletableFuture.completedFuture(new Question.Noted());
        });
    desk.answer(
        Failed.class,
        failed -> {
          add(failed);
          return CompletableFuture.completedFuture(new Question.Noted());
        });
  }

  /** Keeps the first failure; later ones are its consequences. */
  synchronized void add(Failed failed) {
    if (failure.get() == null) {
      failedNanos = System.nanoTime();
      failure.set(failed);
    }
  }

  @Nullable Failed failure() {
    return failure.get();
  }

  long nanosSinceFailure() {
    return System.nanoTime() - failedNanos;
  }

  @Nullable Saved latest() {
    return latest.get();
  }

  /** Returns when the latest point arrived, or else when the job began. */
  long savedNanos() {
    return savedNanos;
  }

  /** Returns the latest checkpoint once, or null. */
  @Nullable Saved takeCheckpoint() {
    return unwritten.getAndSet(null);
  }
}
