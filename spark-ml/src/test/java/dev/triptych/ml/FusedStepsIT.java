package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.ml.regression.FMRegressor;
import dev.triptych.testing.SparkSessions;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.ml.regression.FMRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Factorization machines that are small beside their rows, and so update after every row. */
@Tag("slow")
class FusedStepsIT {
  private static final int PER_FIELD = 40;
  private static final double NOISE = 0.3;

  /** Two categories, and an amount in this unit under a third one. */
  private static List<Row> rows(int count, long seed, double amountUnit, double labelUnit) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Row> rows = new ArrayList<>();
    for (int r = 0; r < count; r++) {
      int[] at = random.ints(3, 0, PER_FIELD).toArray();
      double amount = random.nextDouble(0.5, 1.5);
      double label = 100 + 2 * Math.sin(at[0]) * Math.cos(at[1]) + amount * Math.sin(at[2]);
      rows.add(
          RowFactory.create(
              labelUnit * (label + NOISE * random.nextGaussian()),
              Vectors.sparse(
                  3 * PER_FIELD,
                  new int[] {at[0], PER_FIELD + at[1], 2 * PER_FIELD + at[2]},
                  new double[] {1, 1, amountUnit * amount})));
    }
    return rows;
  }

  @ParameterizedTest
  @CsvSource({"sync, 1, 1", "sync, 1e9, 1e-12", "async, 1e3, 1e12", "gossip, 1e6, 1e6"})
  void theErrorIsThatOfTheNoiseOnBadlyScaledRows(String mode, double amountUnit, double labelUnit) {
    JavaSparkContext spark = SparkSessions.localContext();
    Dataset<Row> training =
        SparkSessions.local()
            .createDataFrame(
                spark.parallelize(rows(30_000, 1, amountUnit, labelUnit), 4),
                new StructType().add("label", "double").add("features", SQLDataTypes.VectorType()));

    FMRegressionModel model = new FMRegressor().setMode(mode).setSeed(1).fit(training);

    assertThat(RunSummary.of(model).plan()).contains("after every row, in float32");
    double squaredError =
        rows(3000, 2, amountUnit, labelUnit).stream()
            .mapToDouble(row -> model.predict(row.<Vector>getAs(1)) - row.getDouble(0))
            .map(error -> error * error)
            .average()
            .orElseThrow();
    assertThat(Math.sqrt(squaredError) / labelUnit).isLessThan(1.15 * NOISE);
  }
}
