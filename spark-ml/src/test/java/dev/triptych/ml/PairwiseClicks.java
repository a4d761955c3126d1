package dev.triptych.ml;

import dev.triptych.ml.classification.FMClassifier;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.ml.classification.ProbabilisticClassificationModel;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;

/** Clicks with pairwise effects of two fields, and a third field of rare categories. */
final class PairwiseClicks {
  private static final int RARE = 4000;

  private PairwiseClicks() {}

  static Dataset<Row> rows(SparkSession spark, int count, long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    List<Row> rows = new ArrayList<>();
    for (int r = 0; r < count; r++) {
      int a = random.nextInt(20);
      int b = random.nextInt(20);
      int rare = (int) Math.pow(RARE, random.nextDouble());
      double score = 4 * Math.sin(a) * Math.cos(b) + Math.sin(3 * a) + Math.sin(rare) / 2;
      rows.add(
          RowFactory.create(
              random.nextDouble() < 1 / (1 + Math.exp(-score)) ? 1.0 : 0.0,
              Vectors.sparse(40 + RARE, new int[] {a, 20 + b, 40 + rare}, new double[] {1, 1, 1})));
    }
    return spark.createDataFrame(
        JavaSparkContext.fromSparkContext(spark.sparkContext()).parallelize(rows, 4),
        new StructType().add("label", "double").add("features", SQLDataTypes.VectorType()));
  }

  static FMClassifier machine(String mode) {
    return new FMClassifier().setMode(mode).setFactorSize(4).setSeed(1);
  }

  static double testLoss(ProbabilisticClassificationModel<Vector, ?> model, SparkSession spark) {
    return rows(spark, 4000, -1).collectAsList().stream()
        .mapToDouble(
            row ->
                -Math.log(
                    model
                        .predictProbability(row.<Vector>getAs("features"))
                        .apply(row.<Double>getAs("label").intValue())))
        .average()
        .orElseThrow();
  }
}
