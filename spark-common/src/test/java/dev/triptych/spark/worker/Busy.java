package dev.triptych.spark.worker;

import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.apache.spark.api.java.JavaFutureAction;
import org.apache.spark.api.java.JavaSparkContext;

/** Another job, which takes some task slots until this is closed. */
public final class Busy implements AutoCloseable {
  // In local mode tasks share the process with the test.
  private static volatile CountDownLatch started = new CountDownLatch(0);
  private static volatile CountDownLatch end = new CountDownLatch(0);
  private final JavaFutureAction<Long> job;

  @SuppressWarnings("StaticAssignmentInConstructor") // Only one exists at a time.
  public Busy(JavaSparkContext spark, int numTasks) throws InterruptedException {
    started = new CountDownLatch(numTasks);
    end = new CountDownLatch(1);
    job =
        spark
            .parallelize(List.of(1, 2), numTasks)
            .map(
                x -> {
                  started.countDown();
                  end.await();
                  return x;
                })
            .countAsync();
    started.await();
  }

  @Override
  public void close() throws Exception {
    end.countDown();
    job.get();
  }
}
