package dev.triptych.ml;

import dev.triptych.testing.SparkSessions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.StructType;

/** Mutable generated rows: standard normal features, of which the first three matter. */
final class SeededTable {
  enum Labels {
    NUMBERS,
    TWO_CLASSES,
    THREE_CLASSES,
    COUNTS
  }

  final double[][] features;
  final double[] labels;
  final double[] weights;

  SeededTable(Labels kind, int numRows, int numFeatures, long seed) {
    Random random = new Random(seed);
    features = new double[numRows][numFeatures];
    labels = new double[numRows];
    weights = new double[numRows];
    Arrays.fill(weights, 1);
    for (int r = 0; r < numRows; r++) {
      double[] x = features[r];
      Arrays.setAll(x, j -> random.nextGaussian());
      double score = 1.5 * x[0] - x[1] + 0.8 * x[2] + 1.5 * random.nextGaussian();
      labels[r] =
          switch (kind) {
            case NUMBERS -> score;
            case TWO_CLASSES -> score > 0 ? 1 : 0;
            case THREE_CLASSES -> score > 1 ? 2 : score > -1 ? 1 : 0;
            case COUNTS -> Math.rint(Math.exp(1 + score / 4));
          };
    }
  }

  void changeFeature(int column, double unit, double offset) {
    for (double[] x : features) {
      x[column] = unit * (x[column] + offset);
    }
  }

  Vector vector(int row) {
    return Vectors.dense(features[row]);
  }

  Dataset<Row> frame() {
    return frame(1, 0);
  }

  /** Returns the rows in an order that depends on the seed. */
  Dataset<Row> frame(int numPartitions, long seed) {
    List<Row> rows = new ArrayList<>();
    for (int r = 0; r < labels.length; r++) {
      rows.add(RowFactory.create(labels[r], weights[r], vector(r)));
    }
    Collections.shuffle(rows, new Random(seed));
    return SparkSessions.local()
        .createDataFrame(
            SparkSessions.localContext().parallelize(rows, numPartitions),
            StructType.fromDDL("label DOUBLE, weight DOUBLE")
                .add("features", SQLDataTypes.VectorType()))
        .localCheckpoint();
  }
}
