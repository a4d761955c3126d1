package dev.triptych.ml;

import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.udf;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.classification.FMClassifier;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.testing.SharedCluster;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.scheduler.SparkListener;
import org.apache.spark.scheduler.SparkListenerTaskEnd;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.types.DataTypes;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The executor that a fit would otherwise choose takes long to read its rows. */
@Timeout(300)
@Tag("cluster")
class SlowExecutorIT {
  private static final int NUM_ROWS = 20_000;

  private final SparkContext spark = SharedCluster.session().sparkContext();
  private final String slow = Collections.min(TaskSlots.executors(spark).keySet());
  private final Dataset<Row> rows = PairwiseClicks.rows(SharedCluster.session(), NUM_ROWS, 1);

  private Dataset<Row> slowlyRead() {
    String id = slow;
    UDF1<Double, Double> delay =
        label -> {
          if (SparkEnv.get().executorId().equals(id)) {
            Thread.sleep(1);
          }
          return label;
        };
    return rows.withColumn("label", udf(delay, DataTypes.DoubleType).apply(col("label")));
  }

  @Test
  void aSyncFitMovesToAnotherExecutorAndKeepsItsResult() throws TimeoutException {
    FMClassifier machine = PairwiseClicks.machine("sync").setNumReplicas(1);
    TrainingRun healthy = RunSummary.of(machine.fit(rows)).run();
    List<String> executors = new CopyOnWriteArrayList<>();
    SparkListener tasks =
        new SparkListener() {
          @Override
          public void onTaskEnd(SparkListenerTaskEnd end) {
            executors.add(end.taskInfo().executorId());
          }
        };
    spark.addSparkListener(tasks);
    RunSummary summary;
    try {
      summary = RunSummary.of(machine.fit(slowlyRead()));
      spark.listenerBus().waitUntilEmpty();
    } finally {
      spark.removeSparkListener(tasks);
    }

    assertThat(summary.plan())
        .containsPattern("Slow hosts: +no replica there .executor " + slow + " on");
    assertThat(executors.subList(executors.size() - 3, executors.size())).doesNotContain(slow);
    assertThat(summary.run().weights()).containsExactly(healthy.weights());
  }

  @Test
  void anAsyncReplicaGetsFewerRowsThereAndTheFitKeepsItsQuality() {
    FMClassifier machine = PairwiseClicks.machine("async").setNumReplicas(2);
    TrainingRun healthy = RunSummary.of(machine.fit(rows)).run();

    RunSummary summary = RunSummary.of(machine.fit(slowlyRead()));

    // It trains as fast as the other one, like a host that has recovered, and takes over its rows.
    assertThat(summary.plan())
        .containsPattern("Slow hosts: +fewer rows there .executor " + slow + " on");
    assertThat(summary.run().totals().counters().get("stolenSteps")).isPositive();
    assertThat(summary.run().finalObjective())
        .isCloseTo(healthy.finalObjective(), withinPercentage(10));
  }
}
