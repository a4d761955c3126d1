package dev.triptych.spark.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.spark.worker.Busy;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.spark.api.java.JavaSparkContext;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class TaskSlotsIT {
  private static final Duration MAX_WAIT = Duration.ofMillis(1);

  private final JavaSparkContext spark = SparkSessions.local2Context();

  @Test
  void makesDoWithTheSlotsThatOtherJobsLeave() throws Exception {
    try (Busy one = new Busy(spark, 1)) {
      assertThat(TaskSlots.awaitFree(spark.sc(), 2, MAX_WAIT)).isEqualTo(1);
    }
    assertThat(TaskSlots.awaitFree(spark.sc(), 2, MAX_WAIT)).isEqualTo(2);
  }

  @Test
  void waitsLongerThanForAnExecutorWhileOtherJobsHaveAllSlots() throws Exception {
    CompletableFuture<Integer> free;
    AtomicBoolean busy = new AtomicBoolean(true);
    try (Busy all = new Busy(spark, 2)) {
      free =
          CompletableFuture.supplyAsync(
              () -> {
                int slots = TaskSlots.awaitFree(spark.sc(), 2, MAX_WAIT);
                assertThat(busy).isFalse();
                return slots;
              });
      TimeUnit.MILLISECONDS.sleep(100 * MAX_WAIT.toMillis());
      busy.set(false);
    }
    assertThat(free.get()).isPositive();
  }
}
