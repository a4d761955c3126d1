package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.training.TrainingRun.ShardLoad;
import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.testing.Breakpoint;
import dev.triptych.testing.ExecutorCrash;
import dev.triptych.testing.ExecutorProcesses;
import dev.triptych.testing.SharedCluster;
import dev.triptych.testing.TemporarySetting;
import java.nio.file.Path;
import java.util.LongSummaryStatistics;
import org.apache.spark.ml.classification.FMClassificationModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Default async fits without the plugin, on a link so slow that the servers leave the driver. */
@Timeout(600)
@Tag("cluster")
class PlannedServersIT {

  private final SparkSession spark = SharedCluster.session();
  private final Dataset<Row> rows = PairwiseClicks.rows(spark, 20_000, 1);

  @AutoClose final TemporarySetting links = TemporarySetting.slowLinks(spark.sparkContext());
  @TempDir Path folder;

  private static FMClassifier machine() {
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

  @Test
  void aFitContinuesFromTheBackupsOfAKilledExecutor() throws Exception {
    assertSurvives(machine(), ExecutorCrash.atUpdate(spark.sparkContext(), 3), "servers-lost");
  }

  @Test
  @Tag("extended")
  void aFitRestartsIfBothCopiesOfAShardAreLost() throws Exception {
    assertSurvives(machine(), Breakpoint.atValidation(2, ExecutorProcesses::killAll), "restarts");
  }

  @Test
  void aFitResumesItsCheckpointIfBothCopiesOfAShardAreLost() throws Exception {
    FMClassifier machine = machine().setCheckpointDir(folder.toString()).setCheckpointSeconds(1e-3);
    // Only the first checkpoint is certain, and this message follows once the run has counted it.
    Breakpoint fault =
        new Breakpoint(
            "dev.triptych.async.train.Checkpointer",
            "checkpoint 1 after",
            1,
            ExecutorProcesses::killAll);
    assertSurvives(machine, fault, "resumed");
  }

  private void assertSurvives(FMClassifier machine, AutoCloseable fault, String evidence)
      throws Exception {
    try (fault) {
      FMClassificationModel model = machine.fit(rows);
      assertThat(RunSummary.of(model).run().settings()).containsKey(evidence);
      assertThat(PairwiseClicks.testLoss(model, spark)).isLessThan(0.55);
    }
  }
}
