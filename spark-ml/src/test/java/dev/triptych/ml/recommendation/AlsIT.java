package dev.triptych.ml.recommendation;

import static org.apache.spark.sql.functions.expr;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.InvalidInputException;
import dev.triptych.testing.DatasetMirror;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import org.apache.spark.ml.evaluation.RegressionEvaluator;
import org.apache.spark.ml.recommendation.ALSModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AlsIT {
  /**
   * Half of the users rate 3.5, the others 2.5, be it ten films or twenty. The penalty of a bias b
   * is regParam b² for each rating, so the best b is ±0.5/(1 + regParam); factors do not pay.
   */
  @Test
  void regParamWeighsEachRatingAsInMllib() {
    Dataset<Row> ratings =
        SparkSessions.local()
            .range(800)
            .selectExpr("id % 40 AS who", "id div 40 AS film", "3.5 - id % 2 AS stars")
            .where("who < 20 OR film < 10");
    ALS als =
        new ALS()
            .setUserCol("who")
            .setItemCol("film")
            .setRatingCol("stars")
            .setRegParam(1)
            .setBiases(true)
            .setMaxIter(15)
            .setValidationFraction(0)
            .setConsistency("bsp")
            .setNumWorkers(2);
    for (String mode : new String[] {"sync", "async", "gossip"}) {
      for (Row row :
          als.setMode(mode)
              .fit(ratings)
              .transform(ratings)
              .selectExpr("double(prediction)", "3.25 - who % 2 / 2 AS expected")
              .collectAsList()) {
        assertThat(row.getDouble(0)).as(mode).isCloseTo(row.getDouble(1), within(0.03));
      }
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          stars | NaN       | a finite number
          stars | null      | a finite number
          stars | -Infinity | a finite number
          who   | NaN       | a whole number from -2147483648 to 2147483647
          film  | 2.5       | a whole number from -2147483648 to 2147483647
          film  | 3.0E9     | a whole number from -2147483648 to 2147483647
          """)
  @Tag("slow")
  @Tag("rows")
  void aBadValueIsReportedWithItsColumn(String column, String value, String expected) {
    Dataset<Row> ratings =
        SparkSessions.local()
            .range(8)
            .selectExpr("id", "id % 2 AS who", "id % 3 AS film", "1.0 AS stars")
            .withColumn(
                column, expr("if(id = 5, try_cast('%s' AS double), %s)".formatted(value, column)));
    ALS als = new ALS().setUserCol("who").setItemCol("film").setRatingCol("stars").setMode("async");

    assertThatThrownBy(() -> als.fit(ratings))
        .isInstanceOf(InvalidInputException.class)
        .hasMessage("column %s: expected %s, got \"%s\"", column, expected, value);
  }

  @Test
  @Tag("slow")
  void biasesAreTheDefaultUnlessRegParamIsSet() {
    Dataset<Row> ratings =
        SparkSessions.local()
            .range(0, 3000, 1, 2)
            .selectExpr("id % 300 AS user", "pmod(hash(id), 200) AS item", "id")
            .selectExpr("*", "3 + sin(user) + cos(item) + hash(id, 1) / 2e9 AS rating");
    ALS als = new ALS().setRank(4).setMaxIter(4);

    ALSModel biased = als.fit(ratings);
    ALSModel plain = als.setRegParam(0.1).fit(ratings);

    assertThat(biased.rank()).isEqualTo(6);
    assertThat(plain.rank()).isEqualTo(4);
    assertThat(biased.userFactors().where("features[5] = 1").count()).isEqualTo(300);
    assertThat(plain.userFactors().where("features[3] = 1").count()).isZero();
    assertThatThrownBy(() -> als.setBiases(false).setInitialModel(biased).fit(ratings))
        .hasMessageContaining("expected an initial model without biases");
    assertThatThrownBy(() -> als.setBiases(true).setNonnegative(true).fit(ratings))
        .hasMessageContaining("biases cannot be combined with");
  }

  @Test
  @Tag("slow")
  void biasesPredictRatingsOfMovieLensBetterThanMllibsModel(@TempDir Path folder) {
    SparkSession spark = SparkSessions.local();
    spark.sparkContext().setCheckpointDir(folder.toString()); // Else MLlib's stack overflows.
    Dataset<Row>[] ratings =
        spark
            .read()
            .option("header", true)
            .csv(
                DatasetMirror.assumePresent("ml_latest_small/ml_latest_small.ratings.csv.gz")
                    .toString())
            .selectExpr("int(userId) user", "int(movieId) item", "float(rating) rating")
            .randomSplit(new double[] {0.8, 0.2}, 7);
    ALS als = new ALS().setRegParam(0.15).setColdStartStrategy("drop").setCheckpointInterval(3);
    RegressionEvaluator rmse = new RegressionEvaluator().setLabelCol("rating");
    double mllib =
        rmse.evaluate(
            new org.apache.spark.ml.recommendation.ALS()
                .setSeed(als.getSeed())
                .setRegParam(0.15)
                .setColdStartStrategy("drop")
                .setCheckpointInterval(3)
                .fit(ratings[0])
                .transform(ratings[1]));
    assertThat(rmse.evaluate(als.fit(ratings[0]).transform(ratings[1]))).isLessThan(mllib + 0.002);
    als.setBiases(true);
    for (String mode : new String[] {"sync", "async", "gossip"}) {
      assertThat(rmse.evaluate(als.setMode(mode).fit(ratings[0]).transform(ratings[1])))
          .as(mode)
          .isLessThan(mllib - 0.01);
    }
  }
}
