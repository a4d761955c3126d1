package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.triptych.core.training.ShardLoad;
import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.spark.worker.TaskSlots;
import dev.triptych.testing.ExecutorProcesses;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.spark.ml.classification.FMClassificationModel;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerJobStart;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Default async fits without the plugin, on a link so slow that the servers leave the driver. */
@Tag("drill")
@Timeout(600)
class PlannedServersIT {

  private static SparkSession spark;
  private static Dataset<Row> rows;

  @TempDir Path folder;

  @BeforeAll
  static void startCluster() {
    spark =
        SparkSessions.localCluster(
            Map.of("spark.triptych.linkGbps", "0.001", "spark.deploy.maxExecutorRetries", "-1"));
    rows = PairwiseClicks.rows(spark, 20_000, 1);
  }

  @AfterAll
  static void stopCluster() {
    spark.stop();
  }

  private static FMClassifier machine() {
    await().atMost(Duration.ofSeconds(90)).until(() -> TaskSlots.now(spark.sparkContext()) == 2);
    return PairwiseClicks.machine("async").setNumReplicas(2).setMaxIter(6);
  }

  @Test
  void shardsStartOnDemandAndShareZipfKeysEvenly() {
    FMClassificationModel model = machine().fit(rows);

    RunSummary summary = RunSummary.of(model);
    assertThat(summary.plan()).contains("2 shards with backups in the executors");
    assertThat(summary.run().settings())
        .containsEntry("deployment", "executors")
        .containsEntry("replicas", "2");
    LongSummaryStatistics bytes =
        summary.run().participants().shards().stream()
            .mapToLong(ShardLoad::bytesSent)
            .summaryStatistics();
    assertThat((double) bytes.getMax()).isLessThan(1.1 * bytes.getAverage());
    assertThat(PairwiseClicks.testLoss(model, spark)).isLessThan(0.55);
    assertThat(summary.run().trace().get(summary.run().trace().size() - 1).validation().loss())
        .isEqualTo(
            summary.run().trace().stream()
                .filter(point -> point.validation() != null)
                .mapToDouble(point -> point.validation().loss())
                .min()
                .orElseThrow());
  }

  @ParameterizedTest
  @CsvSource({"1, false, servers-lost", "2, false, restarts", "2, true, resumed"})
  @Tag("extended")
  void aFitSurvivesKilledExecutorsEvenWithBothCopiesOfAShard(
      int numKilled, boolean saves, String evidence) {
    FMClassifier machine = machine();
    if (saves) {
      machine.setCheckpointDir(folder.toString()).setCheckpointSeconds(1e-3);
    }
    AtomicInteger numValidations = new AtomicInteger();
    SparkListener killer =
        new SparkListener() {
          @Override
          public void onJobStart(SparkListenerJobStart job) {
            if ("validation".equals(job.properties().getProperty("spark.job.description"))
                && numValidations.incrementAndGet() == 3) {
              ExecutorProcesses.running().values().stream()
                  .limit(numKilled)
                  .forEach(ProcessHandle::destroyForcibly);
            }
          }
        };
    spark.sparkContext().addSparkListener(killer);
    try {
      FMClassificationModel model = machine.fit(rows);

      assertThat(RunSummary.of(model).run().settings()).containsKey(evidence);
      assertThat(PairwiseClicks.testLoss(model, spark)).isLessThan(0.55);
    } finally {
      spark.sparkContext().removeSparkListener(killer);
    }
  }
}
