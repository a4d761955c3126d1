package dev.triptych.experiment;

import dev.triptych.core.training.RunStoppedException;
import dev.triptych.spark.cluster.JobContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.PrivilegedAction;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.hadoop.security.UserGroupInformation;
import org.apache.spark.SparkContext;
import org.jspecify.annotations.Nullable;

/** The wall-clock time of an experiment, which any thread may end early. */
public final class TimeBudget {
  private static final long POLL_MILLIS = 100;
  private static final long GRACE_MILLIS = 2000;
  private static final AtomicLong NEXT_TAG = new AtomicLong();

  private final long start;
  private final double totalSeconds;
  private volatile double reserveSeconds;
  private volatile double extraSeconds;
  private volatile boolean isStopped;
  private @Nullable Thread abandoned;

  /** Thrown when work was cancelled for lack of time or by {@link #stop}. */
  public static final class Expired extends RuntimeException {
    private static final long serialVersionUID = 1L;
  }

  /**
   * Starts the clock.
   *
   * @param total null for no limit
   * @param reserveSeconds the end of the budget, kept for saving results
   */
  public TimeBudget(@Nullable Duration total, double reserveSeconds, Duration alreadyUsed) {
    this.start = System.nanoTime() - alreadyUsed.toNanos();
    this.totalSeconds = total == null ? Double.POSITIVE_INFINITY : (double) total.toMillis() / 1e3;
    this.reserveSeconds = reserveSeconds;
  }

  /** Starts a clock that reserves nothing. */
  public TimeBudget(@Nullable Duration total) {
    this(total, 0, Duration.ZERO);
  }

  /** Returns the limit, which may be infinite. */
  public double totalSeconds() {
    return totalSeconds;
  }

  public boolean isLimited() {
    return Double.isFinite(totalSeconds);
  }

  /** Returns the seconds until the limit. */
  public double secondsLeft() {
    return isStopped ? 0 : Math.max(0, totalSeconds + extraSeconds - secondsUsed());
  }

  double secondsUsed() {
    return (double) (System.nanoTime() - start) / 1e9;
  }

  /** Moves the end to so many seconds after the limit. */
  void overrun(double seconds) {
    extraSeconds = seconds;
  }

  /** Returns the seconds that remain for loading and training. */
  double trainingSecondsLeft() {
    return abandoned != null && abandoned.isAlive()
        ? 0
        : Math.max(0, secondsLeft() - reserveSeconds);
  }

  /** Keeps more of the budget's end for saving results. */
  synchronized void reserve(double seconds) {
    reserveSeconds += seconds;
  }

  /** Cancels the current work and allows no more. */
  public void stop() {
    isStopped = true;
  }

  public boolean isStopped() {
    return isStopped;
  }

  /**
   * Returns the failure of an experiment that has no result; {@code when} completes its message.
   */
  RunStoppedException endedEarly(String when) {
    return new RunStoppedException(
        isStopped
            ? "interrupted " + when
            : String.format(
                Locale.ROOT,
                "--budget: the limit of %.0f s ended %s; increase it",
                totalSeconds,
                when));
  }

  /**
   * Runs work on its own thread, and cancels it and its Spark jobs after the given time.
   *
   * @throws Expired if it was cancelled; its own failures are thrown unchanged
   */
  public <T> T within(double seconds, SparkContext spark, Callable<T> work) {
    if (seconds <= 0 || isStopped) {
      throw new Expired();
    }
    String tag = "triptych-budget-" + NEXT_TAG.incrementAndGet();
    JobContext caller = JobContext.capture(spark);
    Callable<T> tagged =
        () -> {
          spark.addJobTag(tag);
          spark.setInterruptOnCancel(true);
          return work.call();
        };
    FutureTask<T> task = new FutureTask<>(() -> caller.call(tagged));
    Thread thread = new Thread(asCurrentUser(task), "triptych-experiment");
    thread.setDaemon(true);
    thread.start();
    long began = System.nanoTime();
    try {
      while (!isStopped && (double) (System.nanoTime() - began) / 1e9 < seconds) {
        thread.join(POLL_MILLIS);
        if (task.isDone() && !isStopped) {
          return task.get();
        }
      }
      cancel(spark, tag, thread);
      throw new Expired();
    } catch (ExecutionException e) {
      throw ExceptionUtils.<RuntimeException>rethrow(e.getCause());
    } catch (InterruptedException e) {
      spark.cancelJobsWithTag(tag);
      thread.interrupt();
      Thread.currentThread().interrupt();
      throw new IllegalStateException("the experiment was interrupted", e);
    }
  }

  /** On Java 25 a new thread would open files as the login user, not as a proxy user. */
  private static Runnable asCurrentUser(Runnable work) {
    PrivilegedAction<Boolean> action =
        () -> {
          work.run();
          return true;
        };
    try {
      UserGroupInformation user = UserGroupInformation.getCurrentUser();
      return () -> user.doAs(action);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void cancel(SparkContext spark, String tag, Thread thread) throws InterruptedException {
    KilledTasksFilter.install(spark, tag, thread);
    // Tasks would fail, and say so, if the work closed their servers before they are killed.
    spark.cancelJobsWithTag(tag);
    thread.interrupt();
    // The work may submit another job before it notices.
    for (long waited = 0;
        waited == 0 || (waited < GRACE_MILLIS && thread.isAlive());
        waited += POLL_MILLIS) {
      spark.cancelJobsWithTag(tag);
      thread.join(POLL_MILLIS);
    }
    spark.cancelJobsWithTag(tag);
    abandoned = thread;
  }
}
