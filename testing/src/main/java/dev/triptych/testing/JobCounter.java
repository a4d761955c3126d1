package dev.triptych.testing;

import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerJobStart;

/** Counts Spark jobs. It can also be named in {@code spark.extraListeners}. */
public final class JobCounter extends SparkListener {
  private static final AtomicInteger STARTED = new AtomicInteger();

  @Override
  public void onJobStart(SparkListenerJobStart job) {
    STARTED.incrementAndGet();
  }

  /** Returns the jobs that all instances have seen since the last call. */
  public static int take() {
    return STARTED.getAndSet(0);
  }

  /** Returns the jobs that an action starts in a running application. */
  public static int count(SparkContext spark, Runnable action) throws TimeoutException {
    JobCounter counter = new JobCounter();
    spark.listenerBus().waitUntilEmpty();
    int unused = take();
    spark.addSparkListener(counter);
    try {
      action.run();
      spark.listenerBus().waitUntilEmpty();
      return take();
    } finally {
      spark.removeSparkListener(counter);
    }
  }
}
