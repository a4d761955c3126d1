package dev.triptych.spark.worker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.testing.Decommissions;
import dev.triptych.testing.GeneratedData;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.resource.ExecutorResourceRequests;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.resource.ResourceProfileBuilder;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Executors that are registered but take none of our tasks. Each executor has one slot. */
@Tag("extended")
@Timeout(180)
@Tag("cluster")
class UnusableExecutorsIT {
  private static final Duration MAX_WAIT = Duration.ofSeconds(60);

  @Test
  void aGangIsPackedWithoutAnExcludedExecutor() throws Exception {
    try (SparkSession session =
        SparkSessions.localCluster(
            Map.of(
                "spark.excludeOnFailure.enabled", "true",
                "spark.excludeOnFailure.application.maxFailedTasksPerExecutor", "1"))) {
      JavaSparkContext spark = new JavaSparkContext(session.sparkContext());
      await().atMost(MAX_WAIT).until(() -> TaskSlots.now(spark.sc()) == 2);
      TrainingData data =
          TrainingData.of(
              spark.parallelize(GeneratedData.logistic(2, 2, 2, 1), 2), 2, new long[] {2, 2}, 8, 1);
      Gang gang = Gangs.of(data, MAX_WAIT);

      // Spark excludes an executor once a stage has succeeded in spite of it.
      spark.parallelize(List.of(1, 2), 2).foreach(x -> failOn("0"));

      for (int segment = 0; segment < 2; segment++) {
        List<Integer> hosted = gang.run((workers, launch) -> workers.run(List::size));
        assertThat(hosted).as("workers by task").containsExactly(2);
      }
    }
  }

  @Test
  void tasksOfADecommissioningExecutorTakeNoSlot(@TempDir Path folder) throws Exception {
    try (SparkSession session = SparkSessions.localCluster(Decommissions.CONF)) {
      JavaSparkContext spark = new JavaSparkContext(session.sparkContext());
      await().atMost(MAX_WAIT).until(() -> TaskSlots.now(spark.sc()) == 2);
      String busy = occupyOneSlot(spark.parallelize(List.of(1), 1), folder.resolve("busy"));

      Decommissions.begin(spark.sc(), busy);

      assertThatOneSlotIsFree(spark.sc());
    }
  }

  @Test
  void tasksOfAnotherResourceProfileTakeNoSlot(@TempDir Path folder) throws Exception {
    try (SparkSession session =
        SparkSessions.localCluster(
            Map.of(
                "spark.dynamicAllocation.enabled", "true",
                "spark.dynamicAllocation.shuffleTracking.enabled", "true",
                "spark.dynamicAllocation.minExecutors", "1",
                "spark.dynamicAllocation.maxExecutors", "1"))) {
      JavaSparkContext spark = new JavaSparkContext(session.sparkContext());
      await().atMost(MAX_WAIT).until(() -> TaskSlots.now(spark.sc()) == 1);
      ResourceProfile other =
          new ResourceProfileBuilder()
              .require(new ExecutorResourceRequests().cores(1).memory("900m"))
              .build();

      occupyOneSlot(spark.parallelize(List.of(1), 1).withResources(other), folder.resolve("busy"));

      assertThatOneSlotIsFree(spark.sc());
    }
  }

  private static void assertThatOneSlotIsFree(SparkContext spark) {
    await().until(() -> TaskSlots.awaitFree(spark, 1, MAX_WAIT) == 1);
  }

  private static void failOn(String executor) {
    if (SparkEnv.get().executorId().equals(executor)) {
      throw new IllegalStateException("a bad disk");
    }
  }

  /** Starts a task that outlasts the test, and returns its executor. */
  private static String occupyOneSlot(JavaRDD<Integer> onePartition, Path file) throws Exception {
    String name = file.toString();
    var unused =
        onePartition.foreachAsync(
            x -> {
              Files.writeString(Path.of(name), SparkEnv.get().executorId());
              TimeUnit.MINUTES.sleep(3);
            });
    await().atMost(MAX_WAIT).until(() -> Files.exists(file) && Files.size(file) > 0);
    return Files.readString(file);
  }
}
