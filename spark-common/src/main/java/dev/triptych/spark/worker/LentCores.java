package dev.triptych.spark.worker;

import dev.triptych.core.training.Cores;
import dev.triptych.spark.rdd.Placement;
import dev.triptych.spark.worker.WorkerGroup.TaskBody;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.IntConsumer;
import org.apache.commons.collections4.map.LRUMap;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.TaskContext;
import org.apache.spark.TaskKilledException;
import org.apache.spark.api.java.JavaFutureAction;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.jspecify.annotations.Nullable;

/**
 * The task slots that a {@link Gang} holds beside its own tasks in this JVM. A lending task does
 * nothing but run parts for them. The caller runs parts too, so lenders may come late, land on
 * another executor or leave at any time. Thread-safe.
 *
 * @param maxWait the longest that one part may take
 */
public record LentCores(Duration maxWait) implements Cores {
  /** The local property that names a task's gang, if that has lenders. */
  static final String GANG = "triptych.gang";

  private static final long POLL_MILLIS = 100;
  private static final long SPIN_NANOS = 500_000;

  /** How long a lender waits for a task of its gang, which may have to load its rows first. */
  private static final long START_NANOS = 10_000_000_000L;

  private static final int MAX_REMEMBERED = 1000;

  private static final BlockingQueue<Runnable> WORK = new LinkedBlockingQueue<>();
  private static final AtomicInteger LENDERS = new AtomicInteger();

  /** The running tasks of recent gangs; 0 tells a late lender that they have ended. */
  private static final Map<String, Integer> TASKS =
      Collections.synchronizedMap(new LRUMap<>(MAX_REMEMBERED));

  @Override
  public void run(int numParts, IntConsumer part) {
    AtomicInteger next = new AtomicInteger();
    CountDownLatch done = new CountDownLatch(numParts);
    AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    Runnable work =
        () -> {
          for (int k = next.getAndIncrement(); k < numParts; k = next.getAndIncrement()) {
            try {
              part.accept(k);
            } catch (RuntimeException | Error e) {
              failure.set(e);
            } finally {
              done.countDown();
            }
          }
        };
    WORK.addAll(Collections.nCopies(Math.min(numParts - 1, LENDERS.get()), work));
    work.run();
    WORK.removeIf(work::equals);
    spinUntil(() -> done.getCount() == 0);
    try {
      if (!done.await(maxWait.toNanos(), TimeUnit.NANOSECONDS)) {
        throw new IllegalStateException(
            "a core did not finish its part of a step in " + maxWait.toSeconds() + " s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new TaskKilledException("interrupted in a local step");
    }
    if (failure.get() != null) {
      ExceptionUtils.<RuntimeException>rethrow(failure.get());
    }
  }

  /** Waking a parked thread takes longer than most waits between the parts of a step. */
  @SuppressWarnings("ThreadPriorityCheck") // Unlike a plain spin, it frees an oversubscribed core.
  private static void spinUntil(BooleanSupplier isOver) {
    long start = System.nanoTime();
    while (!isOver.getAsBoolean() && System.nanoTime() - start < SPIN_NANOS) {
      Thread.yield();
    }
  }

  /** Runs a gang's task, for which its lenders stay. */
  static <R> R borrowing(TaskBody<R> body, List<Worker> workers) throws Exception {
    String gang = TaskContext.get().getLocalProperty(GANG);
    if (gang == null) {
      return body.run(workers);
    }
    TASKS.merge(gang, 1, Integer::sum);
    try {
      return body.run(workers);
    } finally {
      TASKS.merge(gang, -1, Integer::sum);
      WORK.addAll(Collections.<Runnable>nCopies(LENDERS.get(), () -> {})); // Wakes them.
    }
  }

  /** Starts a job with one lending task at each location. */
  static JavaFutureAction<Void> submit(SparkContext spark, String gang, List<String> locations) {
    spark.setJobDescription("further cores of the replicas");
    JavaRDD<String> slots =
        JavaSparkContext.fromSparkContext(spark)
            .parallelize(Collections.nCopies(locations.size(), gang), locations.size());
    return Placement.preferring(slots, locations).foreachAsync(LentCores::lend);
  }

  /** Is the body of a lending task. */
  private static void lend(String gang) throws InterruptedException {
    long start = System.nanoTime();
    LENDERS.incrementAndGet();
    try {
      while (!TaskContext.get().isInterrupted()
          && TASKS.getOrDefault(gang, System.nanoTime() - start < START_NANOS ? 1 : 0) > 0) {
        spinUntil(() -> !WORK.isEmpty());
        Runnable work = WORK.poll(POLL_MILLIS, TimeUnit.MILLISECONDS);
        if (work != null) {
          work.run();
        }
      }
    } finally {
      if (LENDERS.decrementAndGet() == 0) {
        WORK.clear();
      }
    }
  }
}
