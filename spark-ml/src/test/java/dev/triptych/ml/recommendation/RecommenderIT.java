package dev.triptych.ml.recommendation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.metrics.Metric;
import dev.triptych.spark.evaluate.RankingQuality;
import dev.triptych.testing.SparkSessions;
import java.util.List;
import java.util.Map;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class RecommenderIT {
  private final SparkSession spark = SparkSessions.local();

  /** User 1 ranks the items 0 to 19 upward, and user 2 downward. */
  private final ALSModel model =
      new ALSModel(
              "als",
              1,
              spark.range(1, 3).selectExpr("int(id) AS id", "array(float(3 - 2 * id)) AS features"),
              spark.range(20).selectExpr("int(id) AS id", "array(float(id + 1)) AS features"))
          .setUserCol("user")
          .setItemCol("item");

  private Dataset<Row> pairs(String values) {
    return spark.sql("SELECT * FROM VALUES " + values + " AS t(user, item)");
  }

  private static List<String> text(Dataset<Row> lists) {
    return lists.sort("user", "rank").collectAsList().stream()
        .map(row -> row.mkString(" "))
        .toList();
  }

  @Test
  void allUsersGetTheirBestNewItems() {
    assertThat(text(Recommender.recommend(model, 2, pairs("(1, 19), (2, 1)"), null)))
        .containsExactly("1 18 1 19.0", "1 17 2 18.0", "2 0 1 -1.0", "2 2 2 -3.0");
  }

  @Test
  void unknownUsersGetPopularItemsIfAnyWereSeen() {
    Dataset<Row> users = pairs("(1L, 0), (7L, 0), (7L, 1), (4294967297L, 0)");

    assertThat(
            text(
                Recommender.recommend(
                    model,
                    1,
                    pairs("(1, 5), (2, 5), (7, 5), (2, 9), (1, 9), (1, 3), (1, 3), (1, 3)"),
                    users)))
        .containsExactly("1 19 1 20.0", "7 9 1 null", "4294967297 5 1 null");
    assertThat(text(Recommender.recommend(model, 1, null, users))).containsExactly("1 19 1 20.0");
    assertThatThrownBy(() -> Recommender.recommend(model, 1, pairs("('u1', 5)"), null))
        .hasMessageContaining("seen: expected the model's numeric column user");
  }

  @Test
  void testMetricsCountNewItemsAndUnknownUsers() {
    // User 1 has a hit at rank 2 and a miss, user 2 only a repeat, and user 7 a popular hit at rank
    // 1.
    Map<Metric, Double> metrics =
        RankingQuality.of(
            model, pairs("(1, 19), (2, 19), (2, 4)"), pairs("(1, 17), (1, 0), (2, 4), (7, 19)"));

    double second = Math.log(2) / Math.log(3);
    assertThat(metrics.get(Metric.PRECISION)).isEqualTo(0.1, within(1e-9));
    assertThat(metrics.get(Metric.RECALL)).isEqualTo(0.75, within(1e-9));
    assertThat(metrics.get(Metric.NDCG)).isEqualTo((second / (1 + second) + 1) / 2, within(1e-9));
  }
}
