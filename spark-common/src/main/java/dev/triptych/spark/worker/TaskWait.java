package dev.triptych.spark.worker;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.spark.TaskContext;
import org.apache.spark.TaskKilledException;
import org.apache.spark.util.ThreadUtils;

/** Waiting inside a Spark task, which Spark may kill meanwhile. */
public final class TaskWait {
  private static final long POLL_MILLIS = 100;

  private TaskWait() {}

  /** One worker's work. */
  @FunctionalInterface
  public interface WorkerBody<R> {
    R run(Worker worker) throws Exception;
  }

  /**
   * Returns the value of a future that has a bound of its own.
   *
   * @throws TaskKilledException if Spark kills the task meanwhile; the future is cancelled then
   * @throws RuntimeException what the future failed with
   */
  public static <T> T forValue(CompletableFuture<T> future) throws InterruptedException {
    try {
      return poll(future);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof RuntimeException cause
          ? cause
          : new IllegalStateException(e.getCause());
    }
  }

  /**
   * Runs workers side by side, one thread each, and returns their results in order. When a worker
   * fails, or Spark kills the task, the others are interrupted and the failure is thrown once all
   * threads have ended.
   */
  public static <R> List<R> forWorkers(List<Worker> workers, WorkerBody<R> body) throws Exception {
    ExecutorService threads =
        ThreadUtils.newDaemonFixedThreadPool(workers.size(), "triptych-worker");
    List<R> results = new ArrayList<>(Collections.nCopies(workers.size(), null));
    AtomicInteger numLeft = new AtomicInteger(workers.size());
    CompletableFuture<List<R>> all = new CompletableFuture<>();
    try {
      for (int k = 0; k < workers.size(); k++) {
        int position = k;
        threads.execute(
            () -> {
              try {
                Thread.currentThread().setName("triptych-worker-" + workers.get(position).index());
                results.set(position, body.run(workers.get(position)));
                if (numLeft.decrementAndGet() == 0) {
                  all.complete(results);
                }
              } catch (Exception | Error e) {
                all.completeExceptionally(new CompletionException(e));
              }
            });
      }
      return poll(all);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception cause
          ? cause
          : new IllegalStateException(e.getCause());
    } finally {
      threads.shutdownNow();
      threads.awaitTermination(10, TimeUnit.SECONDS);
    }
  }

  private static <T> T poll(Future<T> future) throws InterruptedException, ExecutionException {
    TaskContext task = TaskContext.get();
    while (true) {
      try {
        return future.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
      } catch (TimeoutException e) {
        if (task != null && task.isInterrupted()) {
          future.cancel(false);
          throw new TaskKilledException("killed by Spark");
        }
      }
    }
  }
}
