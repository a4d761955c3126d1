package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.spark.worker.TaskSlots;
import dev.triptych.testing.Decommissions;
import dev.triptych.testing.ExecutorProcesses;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.apache.spark.SparkContext;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerStageSubmitted;
import org.apache.spark.scheduler.SparkListenerTaskStart;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Two replicas, in executors of two cores each. */
@Tag("drill")
@Timeout(900)
class ReplicaClusterIT {
  /** Enough to keep two cores of each replica busy. */
  private static final int MANY_ROWS = 1_300_000;

  private static final List<String> MODES = List.of("sync", "async", "gossip");

  private static SparkSession cluster(Map<String, String> more) {
    Map<String, String> conf = new HashMap<>(more);
    conf.put("spark.master", "local-cluster[2,2,1024]");
    return SparkSessions.localCluster(conf);
  }

  private static Dataset<Row> rows(SparkSession spark, int count) {
    await().atMost(Duration.ofSeconds(90)).until(() -> TaskSlots.now(spark.sparkContext()) == 4);
    return PairwiseClicks.rows(spark, 20_000, 1)
        .crossJoin(spark.range(0, count / 20_000, 1, 1).toDF());
  }

  private static FMClassifier machine(String mode, double epochs) {
    return PairwiseClicks.machine(mode).setNumReplicas(2).setEpochs(epochs);
  }

  @Test
  void anEpochSendsThePlannedFewCopiesOfTheModel() throws IOException {
    try (SparkSession spark = cluster(Map.of())) {
      for (String mode : MODES) {
        RunSummary summary = RunSummary.of(machine(mode, 2).fit(rows(spark, 20_000)));
        double planned =
            1e6
                * Double.parseDouble(
                    summary.plan().replaceFirst("(?s).*about ([\\d.]+) MB per epoch.*", "$1"));
        double sent = (double) summary.run().bytesSent() / 2;

        assertThat(sent)
            .as(summary.plan())
            .isBetween(planned / 1.5, planned * 1.5)
            .isLessThan(16.0 * Double.BYTES * summary.run().weights().length);
      }
    }
  }

  @Test
  @Tag("extended")
  void everyModeSurvivesAKilledExecutor() throws IOException {
    survive(
        Map.of(),
        (spark, executor) ->
            ExecutorProcesses.running().get(Integer.valueOf(executor)).destroyForcibly());
  }

  @Test
  @Tag("extended")
  void everyModeSurvivesADecommissionedExecutor() throws IOException {
    survive(Decommissions.CONF, Decommissions::begin);
  }

  private static void survive(Map<String, String> conf, BiConsumer<SparkContext, String> fault)
      throws IOException {
    try (SparkSession spark = cluster(conf)) {
      for (String mode : MODES) {
        double expected =
            RunSummary.of(machine(mode, 20).fit(rows(spark, MANY_ROWS))).run().finalObjective();
        Disturbance disturbance = new Disturbance(spark.sparkContext(), fault);
        spark.sparkContext().addSparkListener(disturbance);

        TrainingRun run = RunSummary.of(machine(mode, 20).fit(rows(spark, MANY_ROWS))).run();

        spark.sparkContext().removeSparkListener(disturbance);
        assertThat(disturbance.executor).as(mode).isCompleted();
        assertThat(run.finalObjective())
            .as("%s: %s", mode, run.settings())
            .isCloseTo(expected, within(0.01 * expected));
        Integer lost = Integer.valueOf(disturbance.executor.join());
        await()
            .atMost(Duration.ofSeconds(90))
            .until(() -> !ExecutorProcesses.running().containsKey(lost));
      }
    }
  }

  /** Strikes an executor a second after it has lent its second core to a replica. */
  private static final class Disturbance extends SparkListener {
    final CompletableFuture<String> executor;
    private final CompletableFuture<String> lender = new CompletableFuture<>();
    private int stage = -1;

    Disturbance(SparkContext spark, BiConsumer<SparkContext, String> fault) {
      executor =
          lender.thenApplyAsync(
              id -> {
                fault.accept(spark, id);
                return id;
              },
              CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS));
    }

    @Override
    public void onStageSubmitted(SparkListenerStageSubmitted event) {
      if (event
          .properties()
          .getProperty("spark.job.description", "")
          .contains("cores of the replicas")) {
        stage = event.stageInfo().stageId();
      }
    }

    @Override
    public void onTaskStart(SparkListenerTaskStart event) {
      if (event.stageId() == stage) {
        lender.complete(event.taskInfo().executorId());
      }
    }
  }
}
