package dev.triptych.ml.training;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.rdd.Shared;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import org.apache.spark.api.java.JavaRDD;

/**
 * The errors of a linear regression on its training rows, as weighted means in the label's unit.
 *
 * @param explainedVariance the mean squared distance of the predictions from the mean label
 */
public record Residuals(
    double meanSquaredError, double meanAbsoluteError, double explainedVariance) {
  private static final int SCORE = 0;
  private static final int ERROR = 1;
  private static final int ABSOLUTE_ERROR = 2;
  private static final int NUM_COLUMNS = 3;
  private static final int STATISTICS_BYTES = 1024;

  /**
   * Makes one pass over the cached rows; a Spark job.
   *
   * @param weights one for each feature, and then the intercept if there is one
   * @param labelUnit the size of the cached labels' unit
   */
  public static Residuals of(
      JavaRDD<ExampleBlock> rows, int numFeatures, double[] weights, double labelUnit) {
    double intercept = weights.length > numFeatures ? weights[numFeatures] : 0;
    Shared<double[]> shared = new Shared<>(rows.context(), weights, weights.length);
    FeatureStatistics columns;
    try {
      columns =
          TreeReduction.reduce(
              rows.mapPartitions(
                  blocks -> List.of(summarize(blocks, shared.get(), intercept)).iterator()),
              FeatureStatistics::merge,
              STATISTICS_BYTES,
              TreeReduction.DEFAULT_DEPTH);
    } finally {
      shared.destroy();
    }
    double squaredBias = columns.mean(ERROR) * columns.mean(ERROR);
    return new Residuals(
        labelUnit * labelUnit * (columns.variance(ERROR) + squaredBias),
        labelUnit * columns.mean(ABSOLUTE_ERROR),
        labelUnit * labelUnit * (columns.variance(SCORE) + squaredBias));
  }

  private static FeatureStatistics summarize(
      Iterator<ExampleBlock> blocks, double[] weights, double intercept) {
    FeatureStatistics columns = new FeatureStatistics(NUM_COLUMNS);
    blocks.forEachRemaining(
        block -> {
          for (int from = 0; from < block.numRows(); from += block.rowsAtOnce()) {
            int to = Math.min(block.numRows(), from + block.rowsAtOnce());
            columns.add(errors(block, from, to, weights, intercept));
          }
        });
    return columns;
  }

  private static ExampleBlock errors(
      ExampleBlock block, int from, int to, double[] weights, double intercept) {
    double[] scores = new double[to - from];
    block.scores(from, to, weights, scores);
    double[] values = new double[NUM_COLUMNS * scores.length];
    for (int k = 0; k < scores.length; k++) {
      double error = block.label(from + k) - (scores[k] + intercept);
      values[NUM_COLUMNS * k + SCORE] = scores[k];
      values[NUM_COLUMNS * k + ERROR] = error;
      values[NUM_COLUMNS * k + ABSOLUTE_ERROR] = Math.abs(error);
    }
    double[] rowWeights = new double[scores.length];
    Arrays.setAll(rowWeights, k -> block.weight(from + k));
    return ExampleBlock.dense(NUM_COLUMNS, scores, values).withWeights(rowWeights);
  }
}
