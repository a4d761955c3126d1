package dev.triptych.ml.recommendation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.ml.evaluation.RecommendationEvaluator;
import dev.triptych.ml.tuning.TrainValidationSplit;
import dev.triptych.testing.SparkSessions;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.ml.tuning.ParamGridBuilder;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Lists for users who came after the fit, among some items, and their quality. */
@Tag("slow")
class NewUsersIT {
  /** Users mostly have the items of their own one of three groups, and like those better. */
  private static Dataset<Row> log() {
    return SparkSessions.local()
        .range(0, 90 * 30, 1, 2)
        .selectExpr("int(id / 30) AS user", "int(id % 30) AS item", "pmod(hash(id), 100) AS draw")
        .filter("draw < IF(user % 3 = item % 3, 60, 6)")
        .selectExpr("user", "item", "float(IF(user % 3 = item % 3, 4, 1) + draw % 2) AS rating");
  }

  private static Map<Integer, List<Float>> factors(ALSModel model) {
    return model.userFactors().collectAsList().stream()
        .collect(Collectors.toMap(row -> row.getInt(0), row -> row.getList(1)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aKnownUsersHistoryGivesTheirOwnFactors(boolean isImplicit) {
    ALS als =
        new ALS()
            .setRank(3)
            .setImplicitPrefs(isImplicit)
            .setAlpha(3)
            .setRegParam(0.2)
            .setMaxIter(2)
            .setNumBlocks(2);
    // MLlib's last step solves for the users.
    ALSModel model = (ALSModel) als.mllib().fit(log());

    Map<Integer, List<Float>> solved = factors(Recommender.ofHistory(model, log(), null));

    assertThat(solved).hasSize(90);
    factors(model)
        .forEach(
            (user, own) -> {
              for (int f = 0; f < 3; f++) {
                assertThat(solved.get(user).get(f)).isCloseTo(own.get(f), within(1e-4f));
              }
            });
    assertThatThrownBy(() -> Recommender.ofHistory(model.setParent(null), log(), null))
        .hasMessageContaining("pass the estimator");
  }

  @Test
  void aNewUserGetsOfferedItemsOfTheirGroup() {
    ALSModel model = new ALS().setRank(3).fit(log().filter("user < 80")).setParent(null);
    Dataset<Row> history =
        SparkSessions.local()
            .sql(
                "VALUES (500, 1, 5), (500, 4, 5), (500, 7, 4), (500, 0, 1), (500, 2, 1), (500, 99, 3), (501, 99, 3) AS t(user, item, rating)");
    Dataset<Row> inStock = SparkSessions.local().range(20).toDF("item");

    ALSModel solved = Recommender.ofHistory(model, history, null);
    List<Row> lists =
        Recommender.recommend(solved, 4, history, history.filter("user = 500"), inStock)
            .collectAsList();

    assertThat(factors(solved)).hasSize(81).containsKeys(0, 500);
    assertThat(lists)
        .extracting(row -> row.getInt(1))
        .hasSize(4)
        .allMatch(item -> item < 20)
        .doesNotContain(1, 4, 7)
        .filteredOn(item -> item % 3 == 1)
        .hasSizeGreaterThan(2);
    assertThat(lists).allSatisfy(row -> assertThat(row.getFloat(3)).isBetween(3f, 6f));
  }

  @Test
  void theEvaluatorAgreesWithCountingHitsAndTunesTheRank() {
    Dataset<Row> training = log().filter("pmod(hash(user, item), 4) > 0");
    ALS als = new ALS().setImplicitPrefs(true).setRank(3).setSeed(1);
    ALSModel model = als.fit(training);
    Dataset<Row> test = log().except(training);
    Dataset<Row> hits =
        Recommender.recommend(model, 5, training, test).join(test, new String[] {"user", "item"});
    double expected = (double) hits.count() / 5 / (double) test.select("user").distinct().count();
    RecommendationEvaluator evaluator =
        new RecommendationEvaluator().setMetricName("precision").setK(5);

    assertThat(evaluator.evaluateModel(model, training, log())).isCloseTo(expected, within(1e-9));

    var tuned =
        new TrainValidationSplit()
            .setEstimator(als)
            .setEvaluator(evaluator)
            .setSeed(1)
            .setEstimatorParamMaps(
                new ParamGridBuilder().addGrid(als.rank(), new int[] {1, 3}).build())
            .fit(log());
    assertThat(((ALSModel) tuned.bestModel()).rank()).isEqualTo(3);
  }
}
