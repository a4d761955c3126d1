package dev.triptych.async.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.triptych.async.consistency.Consistency;
import dev.triptych.async.train.AsyncSettings;
import dev.triptych.async.train.Deployment;
import dev.triptych.async.train.RunServers;
import dev.triptych.async.train.ShardPlacement;
import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.training.Budget;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import dev.triptych.core.training.Stragglers;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.testing.JobCounter;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaFutureAction;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(300)
@Tag("cluster")
@Tag("extended")
class BusyExecutorIT {
  private static final Duration WAIT = Duration.ofSeconds(90);

  @Test
  void aBusyExecutorIsSkippedUntilItHasAFreeSlot() throws Exception {
    try (SparkSession session =
        SparkSessions.localCluster(Map.of("spark.locality.wait", "500ms"))) {
      SparkContext spark = session.sparkContext();
      await().atMost(WAIT).until(() -> TaskSlots.now(spark) == 2);
      spark.setInterruptOnCancel(true);
      JavaFutureAction<Long> other =
          JavaSparkContext.fromSparkContext(spark)
              .parallelize(List.of(1), 1)
              .map(unused -> new CountDownLatch(1).await(5, TimeUnit.MINUTES))
              .countAsync();
      await().atMost(WAIT).until(() -> TaskSlots.awaitFree(spark, 1, WAIT) == 1);
      ServerDirectory directory = ServerDirectory.of(spark);
      assertThat(directory.await(spark, 2, 1, WAIT)).hasSize(1);

      assertThat(JobCounter.count(spark, () -> directory.startMissing(spark))).isZero();

      AsyncSettings needsBoth =
          AsyncSettings.of(
              new RunSettings(
                  1,
                  Budget.of(1, 4),
                  new Steps(1, StepSize.constant(1), AveragedAdaGrad.of(1)),
                  1,
                  Stragglers.none(),
                  Duration.ofSeconds(1)),
              ShardPlacement.planned(2, Deployment.EXECUTORS, 2, Set.of()),
              Consistency.asp());
      assertThatThrownBy(() -> new RunServers(spark, needsBoth, 10, null).close())
          .hasMessageContaining("2 executors with a parameter server, only 1 registered");

      other.cancel(true);
      await().atMost(WAIT).until(() -> TaskSlots.awaitFree(spark, 1, WAIT) == 2);
      directory.startMissing(spark);
      assertThat(directory.servers()).hasSize(2);
    }
  }
}
