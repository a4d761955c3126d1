package dev.triptych.ml;

import static dev.triptych.ml.Agreement.assertAgree;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.testing.Breakpoint;
import dev.triptych.testing.Decommissions;
import dev.triptych.testing.ExecutorProcesses;
import dev.triptych.testing.SparkSessions;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.SparkContext;
import org.apache.spark.ml.classification.FMClassificationModel;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Default fits whose state is on executors that leave, without the plugin. */
@Timeout(600)
@Tag("cluster")
class ElasticClusterIT {
  private static final Map<String, String> DYNAMIC =
      Map.of(
          "spark.dynamicAllocation.enabled", "true",
          "spark.dynamicAllocation.minExecutors", "2",
          "spark.dynamicAllocation.executorIdleTimeout", "1s",
          "spark.dynamicAllocation.shuffleTracking.timeout", "1s");

  private static SparkSession cluster(List<Map<String, String>> settings) {
    Map<String, String> conf = new HashMap<>(Map.of("spark.deploy.maxExecutorRetries", "-1"));
    settings.forEach(conf::putAll);
    return SparkSessions.localCluster(conf);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("extended")
  void plannedServersSurviveADecommissionedExecutor(boolean isDynamic) throws IOException {
    try (SparkSession spark =
        cluster(
            List.of(
                Decommissions.CONF,
                Map.of("spark.triptych.linkGbps", "0.001"),
                isDynamic ? DYNAMIC : Map.of()))) {
      SparkContext context = spark.sparkContext();
      Dataset<Row> rows = PairwiseClicks.rows(spark, 20_000, 1);
      // The plan uses only the executors that are present.
      await().atMost(Duration.ofSeconds(90)).until(() -> TaskSlots.now(context) == 2);
      FMClassificationModel model;
      try (var unused =
          Breakpoint.atValidation(
              2, () -> Decommissions.begin(context, context.getExecutorIds().head()))) {
        model = PairwiseClicks.machine("async").setNumReplicas(2).setMaxIter(8).fit(rows);
      }
      assertThat(RunSummary.of(model).plan()).contains("in the executors");

      assertThat(PairwiseClicks.testLoss(model, spark)).isLessThan(0.55);
    }
  }

  @Test
  void shardedLbfgsStartsAgainAfterAKilledExecutor() throws IOException {
    try (SparkSession spark = cluster(List.of(Map.of("spark.driver.maxResultSize", "1m")))) {
      await().atMost(Duration.ofSeconds(90)).until(() -> TaskSlots.now(spark.sparkContext()) == 2);
      Dataset<Row> rows = ShardedFitIT.rows(spark, 3, 100);
      LogisticRegression estimator =
          new LogisticRegression()
              .setValidationIndicatorCol("held")
              .setRegParam(0.1)
              .setTol(0)
              .setMaxIter(30);
      LogisticRegressionModel expected = estimator.fit(rows);
      LogisticRegressionModel model;
      try (var unused = Breakpoint.atValidation(2, ExecutorProcesses::killFirst)) {
        model = estimator.fit(rows);
      }
      assertThat(RunSummary.of(model).plan()).contains("Sharding:");
      assertThat(RunSummary.of(model).run().settings()).containsKey("restarts");
      assertAgree(model.coefficientMatrix(), expected.coefficientMatrix());
    }
  }
}
