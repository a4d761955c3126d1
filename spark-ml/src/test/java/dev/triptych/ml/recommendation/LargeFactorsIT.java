package dev.triptych.ml.recommendation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.ml.IncrementalLearner;
import dev.triptych.spark.evaluate.RankingQuality;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.util.Map;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Models whose factors exceed {@code spark.driver.maxResultSize}, even in each partition. */
@Tag("slow")
class LargeFactorsIT {
  private static final int NUM_ITEMS = 20_000;
  private static SparkSession spark;
  private static Dataset<Row> ratings;
  private static ALSModel model;

  @BeforeAll
  static void fit() {
    spark = SparkSessions.local(Map.of("spark.driver.maxResultSize", "300k"));
    ratings =
        spark
            .range(0, 2 * NUM_ITEMS, 1, 2)
            .selectExpr(
                "int(id % 19997) AS user", "int(id / 2) AS item", "float(3 + sin(id)) AS rating");
    model = als().fit(ratings);
  }

  @AfterAll
  static void stop() {
    spark.stop();
  }

  private static ALS als() {
    return new ALS().setRank(8).setMaxIter(1).setSeed(1);
  }

  @Test
  void listsAreThoseOfMllib() {
    Dataset<Row> users = spark.range(3).selectExpr("int(id) AS user");
    assertThat(Recommender.recommend(model, 2, null, users).select("user", "item").collectAsList())
        .hasSize(6)
        .containsExactlyInAnyOrderElementsOf(
            model
                .recommendForUserSubset(users, 2)
                .selectExpr("user", "explode(recommendations.item)")
                .collectAsList());
  }

  @Test
  void theModelsOwnListsHavePerfectRankingMetrics() {
    Dataset<Row> lists =
        Recommender.recommend(model, 10, ratings, spark.range(3).selectExpr("int(id) AS user"));
    assertThat(RankingQuality.of(model, ratings, lists).values()).containsOnly(1.0);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async"})
  void aWarmStartKeepsAllFactors(String mode) {
    ALSModel next = als().setMode(mode).setInitialModel(model).fit(ratings.where("item > 9"));
    assertThat(next.itemFactors().count()).isEqualTo(NUM_ITEMS);
    assertThat(next.userFactors().count()).isEqualTo(model.userFactors().count());
  }

  @Test
  void scatteredIdsMayExceedTheLimitToo() {
    Dataset<Row> scattered =
        spark
            .range(0, 60_000, 1, 2)
            .selectExpr("hash(int(id)) AS user", "id % 7 AS item", "id % 5 AS rating");
    assertThat(als().setRank(2).fit(scattered).userFactors().count()).isEqualTo(60_000);
  }

  @ParameterizedTest
  @ValueSource(strings = {"sync", "async"})
  @Sampled(2)
  void aLearnerTakesTheSameRatings(String mode, @TempDir Path folder) {
    IncrementalLearner<ALSModel> learner = als().setMode(mode).incremental(folder.toString());
    learner.update(ratings, 0);
    assertThat(learner.model().itemFactors().count()).isEqualTo(NUM_ITEMS);
  }
}
