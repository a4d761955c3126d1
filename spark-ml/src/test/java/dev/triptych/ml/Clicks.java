package dev.triptych.ml;

import dev.triptych.testing.SparkSessions;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.spark.ml.classification.ProbabilisticClassificationModel;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.StructType;

/** Generated clicks of users on items, with one-hot features and the column {@code held}. */
final class Clicks {
  private Clicks() {}

  /** The log-odds of a click, by user and item. */
  interface Taste {
    double logOdds(int user, int item);
  }

  /** Every fourth row is {@code held}. */
  static Dataset<Row> of(int numRows, int numUsers, long seed, Taste taste) {
    Random random = new Random(seed);
    List<Row> rows = new ArrayList<>();
    for (int i = 0; i < numRows; i++) {
      int user = random.nextInt(numUsers);
      int item = random.nextInt(numUsers);
      double label = random.nextDouble() < 1 / (1 + Math.exp(-taste.logOdds(user, item))) ? 1 : 0;
      Vector features =
          Vectors.sparse(2 * numUsers, new int[] {user, numUsers + item}, new double[] {1, 1});
      rows.add(RowFactory.create(label, features, i % 4 == 0));
    }
    return SparkSessions.local()
        .createDataFrame(
            rows,
            new StructType()
                .add("label", "double")
                .add("features", SQLDataTypes.VectorType())
                .add("held", "boolean"))
        .coalesce(1)
        .localCheckpoint();
  }

  /** Evaluates with MLlib's model alone. */
  static double logLoss(ProbabilisticClassificationModel<Vector, ?> model, Dataset<Row> rows) {
    return rows.collectAsList().stream()
        .mapToDouble(
            row ->
                -Math.log(
                    model.predictProbability(row.getAs("features")).apply((int) row.getDouble(0))))
        .average()
        .orElseThrow();
  }
}
