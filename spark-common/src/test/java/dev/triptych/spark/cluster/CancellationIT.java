package dev.triptych.spark.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.logging.log4j.LogManager;
import org.apache.spark.api.java.JavaFutureAction;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.scheduler.DAGScheduler;
import org.apache.spark.scheduler.TaskSchedulerImpl;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class CancellationIT {
  private final JavaSparkContext spark = SparkSessions.localContext();

  @AfterEach
  void clearGroup() {
    spark.setLocalProperty("spark.job.interruptOnCancel", null);
    spark.clearJobGroup();
  }

  private JavaFutureAction<Void> endlessJob(int numTasks) {
    spark.setInterruptOnCancel(true);
    return spark
        .parallelize(List.of(1, 2, 3, 4), numTasks)
        .foreachPartitionAsync(rows -> new CompletableFuture<>().get(1, TimeUnit.HOURS));
  }

  @Test
  void aGroupCancelledBetweenJobsStopsTheNextOneButNoLaterWork() {
    // The request must be seen although its message is not logged.
    assertThat(LogManager.getLogger(DAGScheduler.class).getLevel().name()).isIn("WARN", "ERROR");
    spark.setJobGroup("between", "");

    assertThatThrownBy(
            () ->
                Cancellation.during(
                    spark.sc(),
                    () -> {
                      spark.cancelJobGroup("between");
                      JavaFutureAction<Void> job = endlessJob(1);
                      Awaitility.await().forever().until(job::isDone);
                      return true;
                    }))
        .hasMessage("Training was cancelled as part of cancelled job group between");

    assertThat(Cancellation.during(spark.sc(), spark.parallelize(List.of(1))::count)).isOne();
    assertThat(spark.getJobTags()).isEmpty();
  }

  @Test
  void aThreadThatCancelledWorkHasStartedCanWorkAgain() throws Exception {
    ExecutorService pool = Executors.newSingleThreadExecutor();
    List<String> tags = new ArrayList<>();
    spark.setJobGroup("first", "");
    try {
      assertThatThrownBy(
              () ->
                  Cancellation.during(
                      spark.sc(),
                      () -> {
                        pool.execute(() -> {});
                        tags.addAll(spark.getJobTags());
                        spark.cancelJobGroup("first");
                        return true;
                      }))
          .hasMessageContaining("cancelled");

      Supplier<Long> work =
          () -> {
            // The last request of the cancelled work can arrive this late.
            tags.forEach(spark::cancelJobsWithTag);
            return spark.parallelize(List.of(1)).count();
          };
      assertThat(pool.submit(() -> Cancellation.during(spark.sc(), work)).get()).isOne();
    } finally {
      pool.shutdown();
    }
  }

  @Test
  void anotherGroupsCancellationChangesNothing() {
    spark.setJobGroup("mine", "");

    long count =
        Cancellation.during(
            spark.sc(),
            () -> {
              spark.cancelJobGroup("mine too");
              spark.cancelJobsWithTag("mine");
              return spark.parallelize(List.of(1)).count();
            });

    assertThat(count).isOne();
  }

  @Test
  void aWaitForSlotsEnds() {
    var scheduler = (TaskSchedulerImpl) spark.sc().taskScheduler();
    JavaFutureAction<Void> other = endlessJob(4);
    try {
      Awaitility.await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> scheduler.runningTasksByExecutors().get("driver").contains(4));
      spark.setJobGroup("waiting", "");

      assertThatThrownBy(
              () ->
                  Cancellation.during(
                      spark.sc(),
                      () -> {
                        spark.cancelJobGroup("waiting");
                        return TaskSlots.awaitFree(spark.sc(), 4, Duration.ofHours(1));
                      }))
          .hasMessageContaining("cancelled job group waiting");
    } finally {
      other.cancel(true);
    }
  }
}
