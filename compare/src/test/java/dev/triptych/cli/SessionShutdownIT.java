package dev.triptych.cli;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SessionShutdownIT {
  private static final CountDownLatch STARTED = new CountDownLatch(1);
  private static final CountDownLatch RELEASED = new CountDownLatch(1);

  @Test
  void closingWaitsForACancelledTaskUntilATimeout() throws InterruptedException {
    SparkSession spark = SparkSessions.local(Map.of());
    var job =
        new JavaSparkContext(spark.sparkContext())
            .parallelize(List.of(1), 1)
            .foreachAsync(
                row -> {
                  STARTED.countDown();
                  RELEASED.await(120, SECONDS);
                });
    Thread closing = new Thread(new SparkOptions.Session(spark, true)::close);
    try {
      assertThat(STARTED.await(60, SECONDS)).isTrue();
      job.cancel(true);

      closing.start();

      await()
          .pollInterval(Duration.ofMillis(1))
          .until(
              () ->
                  closing.getState() == Thread.State.TIMED_WAITING
                      && !spark.sparkContext().isStopped());
      await().atMost(60, SECONDS).until(() -> spark.sparkContext().isStopped());
    } finally {
      RELEASED.countDown();
      closing.join(60_000);
      spark.stop();
    }
  }
}
