package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.recommendation.ALS;
import dev.triptych.ml.regression.FMRegressor;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import org.apache.spark.ml.Transformer;
import org.apache.spark.ml.feature.FeatureHasher;
import org.apache.spark.ml.feature.VectorAssembler;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A learner starts from an initial model, keeps it through a small batch, and still learns. */
@Tag("slow")
class InheritedModelIT {
  @TempDir Path folder;

  private static Dataset<Row> numbers(int from, int count, String label) {
    Dataset<Row> rows =
        SparkSessions.local()
            .range(from, from + count, 1, 1)
            .selectExpr(
                "2000 + hash(id, 1) / 2e5 AS year",
                "hash(id, 2) / 2e9 AS a",
                "hash(id, 3) / 2e9 AS b",
                "hash(id, 4) / 2e9 AS noise")
            .selectExpr("*", "double(" + label + ") AS label");
    return new VectorAssembler()
        .setInputCols(new String[] {"year", "a", "b"})
        .setOutputCol("features")
        .transform(rows);
  }

  private static Dataset<Row> clicks(int from, int count) {
    Dataset<Row> rows =
        SparkSessions.local()
            .range(from, from + count, 1, 1)
            .selectExpr(
                "string(pmod(hash(id, 1), 100)) AS ad",
                "string(pmod(hash(id, 2), 100)) AS site",
                "id")
            .selectExpr("*", "double(hash(id, 3) / 2e9 < sin(ad) + cos(site)) AS label");
    return new FeatureHasher()
        .setInputCols(new String[] {"ad", "site"})
        .setOutputCol("features")
        .transform(rows);
  }

  private static double error(Transformer model, Dataset<Row> test, String label) {
    return model
        .transform(test)
        .selectExpr("avg(pow(prediction - " + label + ", 2))")
        .first()
        .getDouble(0);
  }

  @Test
  void aLinearRegressionKeepsItsSlopesAndFollowsAChange() {
    String label = "1e-4 * year + 2 * a + noise";
    var first = new LinearRegression().fit(numbers(0, 2000, label));
    var learner = new LinearRegression().setInitialModel(first).incremental(folder.toString());
    Dataset<Row> test = numbers(10_000, 1000, label);

    learner.update(numbers(1999, 1, label), 0);
    assertThat(learner.explain()).contains("the initial model");
    learner.update(numbers(2000, 3, label), 1);
    assertThat(error(learner.model(), test, "label"))
        .isLessThan(1.01 * error(first, test, "label"));

    learner.update(numbers(20_000, 90_000, label + " + 3 * b"), 2);
    assertThat(learner.model().coefficients().apply(2)).isBetween(2.5, 3.0);
  }

  @Test
  void aWideClassifierSurvivesABatchOfOneClass() {
    var first = new LogisticRegression().setRegParam(1e-3).fit(clicks(0, 8000));
    var learner = new LogisticRegression().setInitialModel(first).incremental(folder.toString());
    Dataset<Row> test = clicks(20_000, 3000);

    learner.update(clicks(8000, 40).filter("label = 1"), 1);
    learner.update(clicks(9000, 100), 2);

    assertThat(error(learner.model(), test, "label"))
        .isLessThan(1.05 * error(first, test, "label"));
  }

  @Test
  void aMachineKeepsItsInteractions() {
    String label = "3 * a * b + 0.3 * noise";
    var first = new FMRegressor().setFactorSize(2).fit(numbers(0, 2000, label));
    var learner =
        new FMRegressor().setFactorSize(2).setInitialModel(first).incremental(folder.toString());
    Dataset<Row> test = numbers(10_000, 1000, label);

    learner.update(numbers(2000, 10, label), 1);

    assertThat(error(learner.model(), test, "label")).isLessThan(1.1 * error(first, test, "label"));
  }

  @Test
  void aRecommenderKeepsItsUsersAndItems() {
    var first = new ALS().setRank(2).fit(LearnerFixturesIT.ratings(0, 3000));
    var learner = new ALS().setRank(2).setInitialModel(first).incremental(folder.toString());
    Dataset<Row> test = LearnerFixturesIT.ratings(5000, 6000);

    learner.update(LearnerFixturesIT.ratings(3000, 3020), 1);

    assertThat(error(learner.model(), test, "rating"))
        .isLessThan(1.1 * error(first, test, "rating"));
  }
}
