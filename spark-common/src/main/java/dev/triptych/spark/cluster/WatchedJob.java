package dev.triptych.spark.cluster;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.scheduler.SparkListener;

/**
 * Runs Spark jobs that may not hang: when their running tasks neither finish nor read input for too
 * long, the jobs are cancelled and the failure names those tasks. Time in Spark's queue does not
 * count.
 *
 * <p>The jobs have the caller's job group, tags and description, so that whoever cancels those also
 * stops them; a tag of their own tells them from the caller's other jobs.
 */
public final class WatchedJob {
  private static final AtomicLong NEXT_TAG = new AtomicLong();
  private static final long POLL_MILLIS = 500;

  private WatchedJob() {}

  /** Runs {@code jobs} with the default timeout. */
  public static <T> T run(JavaSparkContext spark, String what, Callable<T> jobs) {
    return run(spark, what, Timeouts.defaultMaxWait(spark.sc().conf()), jobs);
  }

  /**
   * Runs {@code jobs} on a thread of its own and waits for it.
   *
   * @param what names the work in the failure, such as {@code synchronous step 12}
   * @param maxSilence longest time in which no running task makes progress
   * @throws IllegalStateException if it took longer
   */
  public static <T> T run(
      JavaSparkContext spark, String what, Duration maxSilence, Callable<T> jobs) {
    return run(spark, what, maxSilence, () -> 0, jobs);
  }

  /**
   * The same for tasks that run long and say how far they are.
   *
   * @param progress a number that changes while they live; asked twice a second
   */
  public static <T> T run(
      JavaSparkContext spark,
      String what,
      Duration maxSilence,
      LongSupplier progress,
      Callable<T> jobs) {
    String tag = "triptych-" + NEXT_TAG.incrementAndGet();
    JobContext caller = JobContext.capture(spark.sc());
    Callable<T> tagged =
        () -> {
          spark.addJobTag(tag);
          spark.setInterruptOnCancel(true);
          if (spark.getLocalProperty("spark.job.description") == null) {
            spark.setJobDescription(what);
          }
          return jobs.call();
        };
    FutureTask<T> task = new FutureTask<>(() -> caller.call(tagged));
    Thread thread = new Thread(task, "triptych-job");
    thread.setDaemon(true);
    thread.start();
    try (Watchdog watchdog = new Watchdog(spark.sc(), tag, what, maxSilence)) {
      while (true) {
        try {
          return task.get(POLL_MILLIS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
          watchdog.check(progress.getAsLong());
        }
      }
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw new IllegalStateException(what + " failed", e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(what + " was interrupted", e);
    } finally {
      if (!task.isDone()) {
        spark.cancelJobsWithTag(tag);
        task.cancel(true);
      }
    }
  }

  /**
   * Adds a listener to the queue that Spark manages executors with. The application's listeners
   * cannot delay it, and removing a listener never stops it, which an interrupted thread would
   * leave half done in Spark 4.0.
   */
  public static void listen(SparkContext spark, SparkListener listener) {
    spark.listenerBus().addToManagementQueue(listener);
  }

  /** Names a task in a message. */
  public static String name(int task, String executor, String host) {
    return "task %d on executor %s (%s)".formatted(task, executor, host);
  }
}
