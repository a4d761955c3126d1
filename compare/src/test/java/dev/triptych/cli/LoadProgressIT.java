package dev.triptych.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.cli.ConsoleProgress.LoadProgress;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Test;

class LoadProgressIT {
  private static final CountDownLatch REPORTED = new CountDownLatch(1);

  @Test
  void aSlowStageIsReportedWhileItRuns() {
    JavaSparkContext spark = SparkSessions.localContext();
    List<String> lines = new CopyOnWriteArrayList<>();
    try (LoadProgress unused =
        new LoadProgress(
            spark.sc(),
            Duration.ofMillis(20),
            line -> {
              lines.add(line);
              REPORTED.countDown();
            })) {
      assertThat(
              spark
                  .parallelize(List.of(1, 2, 3), 3)
                  .map(task -> REPORTED.await(30, TimeUnit.SECONDS))
                  .collect())
          .containsOnly(true);
    } finally {
      SparkSessions.stopShared();
    }
    assertThat(lines.get(0)).matches("loading: stage \\d+, 0 of 3 tasks done, 0 MB read, \\d+ s");
  }
}
