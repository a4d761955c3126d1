package dev.triptych.ml.recommendation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.ml.RunSummary;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.util.List;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class NonnegativeIT {
  /** Ratings of nonnegative rank 2, with many zeros among the factors, and noise of 0.29. */
  private static Dataset<Row> ratings(long from, long to) {
    return SparkSessions.local()
        .range(from, to, 1, 2)
        .selectExpr("id", "pmod(hash(id, 1), 200) AS user", "pmod(hash(id, 2), 60) AS item")
        .selectExpr(
            "user",
            "item",
            "float((1 + sin(user)) * (item % 3) + (1 + cos(user)) * (2 - item % 3) + hash(id, 3) / 4.295e9) AS rating");
  }

  private static ALS als(String mode) {
    return new ALS().setMode(mode).setNonnegative(true).setRank(4).setRegParam(0.02).setSeed(1);
  }

  private static double rmse(ALSModel model, Dataset<Row> rows) {
    return model
        .transform(rows)
        .selectExpr("sqrt(avg(pow(prediction - rating, 2)))")
        .first()
        .getDouble(0);
  }

  private static void assertNonnegative(ALSModel model) {
    assertThat(model.rank()).isEqualTo(4);
    for (Dataset<Row> side : List.of(model.userFactors(), model.itemFactors())) {
      assertThat(side.collectAsList().stream().flatMap(row -> row.<Float>getList(1).stream()))
          .allMatch(factor -> factor >= 0)
          .anyMatch(factor -> factor > 0);
    }
  }

  @ParameterizedTest
  @CsvSource({"sync, 2", "async, 0", "async, 2", "gossip, 0", "gossip, 2"})
  void everyModePredictsRatingsWithWorkersOrReplicas(String mode, int numWorkers) {
    ALS als = als(mode).setValidationFraction(0.05);

    ALSModel model =
        (numWorkers > 0 ? als.setNumWorkers(numWorkers) : als.setNumReplicas(2))
            .fit(ratings(0, 6000));

    assertNonnegative(model);
    assertThat(rmse(model, ratings(6000, 8000))).isLessThan(0.35);
    assertThat(RunSummary.of(model).plan()).contains("Constraint:  nonnegative factors");
  }

  @ParameterizedTest
  @CsvSource({"async, 0", "gossip, 2"})
  void implicitFeedbackGetsNearTheObjectiveOfSyncMode(String mode, int numWorkers) {
    Dataset<Row> events = ratings(0, 6000).where("(user + item) % 4 = 0");
    ALS als = als(mode).setImplicitPrefs(true);
    ALSModel exact = als("sync").setImplicitPrefs(true).fit(events);

    ALSModel model =
        (numWorkers > 0 ? als.setNumWorkers(numWorkers) : als.setNumReplicas(2)).fit(events);

    assertNonnegative(model);
    assertThat(RunSummary.of(model).run().finalObjective())
        .isLessThan(1.05 * RunSummary.of(exact).run().finalObjective());
  }

  @Test
  void neitherAnUnsetPenaltyNorNoIterationNorExplicitStepsLiftTheConstraint() {
    ALS unset = new ALS().setNonnegative(true).setRank(4);

    assertNonnegative(unset.setMaxIter(2).fit(ratings(0, 2000)));
    assertNonnegative(unset.setMaxIter(0).fit(ratings(0, 2000)));
    assertNonnegative(als("async").setBatchSize(8).setMaxIter(1).fit(ratings(0, 2000)));
  }

  @Test
  void theIncrementalLearnerRefusesTheConstraint() {
    assertThatThrownBy(() -> als("sync").learnable()).hasMessageContaining("nonnegative factors");
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async"})
  void anInitialModelIsContinuedAndKeepsItsUnratedUsers(String mode) {
    ALSModel first = als("sync").setMaxIter(6).fit(ratings(0, 6000));

    ALSModel second =
        als(mode).setMaxIter(1).setInitialModel(first).fit(ratings(0, 6000).where("user > 9"));

    assertNonnegative(second);
    assertThat(rmse(second, ratings(6000, 8000).where("user > 9"))).isLessThan(0.36);
    assertThat(rmse(second, ratings(6000, 8000).where("user <= 9"))).isLessThan(0.45);
  }

  @ParameterizedTest
  @CsvSource({"sync, true", "sync, false", "async, false", "gossip, true"})
  void aCheckpointResumesOnlyUnderItsOwnConstraint(
      String mode, boolean isNonnegative, @TempDir Path folder) {
    Dataset<Row> rows = ratings(0, 900);
    // With implicit feedback, the constraint is the only difference between the two models.
    ALS als = als(mode).setImplicitPrefs(true).setNonnegative(isNonnegative).setMaxIter(2);
    als.copy(ParamMap.empty())
        .setCheckpointDir(folder.toString())
        .setCheckpointSeconds(1e-9)
        .fit(rows);
    als.setResumeFrom(folder.toString());

    if (isNonnegative) {
      assertNonnegative(als.fit(rows));
    }
    assertThatThrownBy(() -> als.setNonnegative(!isNonnegative).fit(rows))
        .hasMessageContainingAll("rating-loss", "nonnegative");
  }
}
