package dev.triptych.ml.tuning;

import dev.triptych.spark.cluster.JobContext;
import dev.triptych.spark.read.SessionSettings;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionService;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.SparkContext;
import org.apache.spark.ml.util.Identifiable;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.util.ThreadUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the fits of a search in the caller's session and job group, and cancels them on closing. */
final class FitThreads implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(FitThreads.class);
  private static final Duration CANCEL_INTERVAL = Duration.ofMillis(100);
  private static final Duration CANCEL_TIMEOUT = Duration.ofMinutes(1);

  private final SparkSession session;
  private final ExecutorService pool;
  private final String jobTag = Identifiable.randomUID("triptych-search");
  private volatile boolean isStopping;

  FitThreads(SparkSession session, int numThreads) {
    this.session = session;
    this.pool =
        Executors.newFixedThreadPool(numThreads, ThreadUtils.namedThreadFactory("triptych-search"));
  }

  /** Starts the fits in order. Returns when all have ended, or throws the first failure. */
  void runAll(List<Runnable> fits) {
    JobContext caller = JobContext.capture(session.sparkContext());
    CompletionService<Boolean> results = new ExecutorCompletionService<>(pool);
    for (Runnable fit : fits) {
      var unused =
          results.submit(() -> caller.call(() -> SessionSettings.during(session, () -> run(fit))));
    }
    boolean haveAllRun = true;
    try {
      for (int k = 0; k < fits.size(); k++) {
        haveAllRun &= results.take().get();
      }
    } catch (ExecutionException e) {
      ExceptionUtils.rethrow(e.getCause());
    } catch (InterruptedException e) {
      ExceptionUtils.rethrow(e);
    }
    if (!haveAllRun) {
      throw new CancellationException("the parameter search was cancelled");
    }
  }

  /** Returns false if the fit was skipped, because another has failed or the search is closed. */
  private boolean run(Runnable fit) {
    if (isStopping) {
      return false;
    }
    try {
      session.sparkContext().addJobTag(jobTag);
      fit.run();
      return true;
    } catch (Throwable e) {
      isStopping = true;
      throw e;
    }
  }

  /**
   * Cancels jobs instead of interrupting the threads, so that the fits can release their caches.
   */
  @Override
  public void close() {
    isStopping = true;
    pool.shutdown();
    SparkContext spark = session.sparkContext();
    boolean wasInterrupted = Thread.interrupted();
    long deadline = System.nanoTime() + CANCEL_TIMEOUT.toNanos();
    try {
      // A fit that is between two jobs misses a single cancellation.
      while (!pool.awaitTermination(CANCEL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
        if (System.nanoTime() - deadline > 0) {
          LOG.warn("a cancelled fit has not ended after {} s", CANCEL_TIMEOUT.toSeconds());
          break;
        }
        if (!spark.isStopped()) {
          spark.cancelJobsWithTag(jobTag);
        }
      }
    } catch (InterruptedException e) {
      wasInterrupted = true;
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }
}
