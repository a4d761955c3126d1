package dev.triptych.ml.training;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.metrics.PredictionSums.OfNumbers;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.rdd.Shared;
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
  private static final int SUMS_BYTES = 1024;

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
    OfNumbers sums;
    try {
      sums =
          TreeReduction.reduce(
              rows.mapPartitions(
                  blocks -> List.of(summarize(blocks, shared.get(), intercept)).iterator()),
              OfNumbers::merge,
              SUMS_BYTES,
              TreeReduction.DEFAULT_DEPTH);
    } finally {
      shared.destroy();
    }
    return new Residuals(
        labelUnit * labelUnit * sums.value("mse", false).orElseThrow(),
        labelUnit * sums.value("mae", false).orElseThrow(),
        labelUnit * labelUnit * sums.value("var", false).orElseThrow());
  }

  private static OfNumbers summarize(
      Iterator<ExampleBlock> blocks, double[] weights, double intercept) {
    OfNumbers sums = new OfNumbers();
    while (blocks.hasNext()) {
      ExampleBlock block = blocks.next();
      double[] scores = new double[Math.min(block.numRows(), block.rowsAtOnce())];
      for (int from = 0; from < block.numRows(); from += scores.length) {
        int to = Math.min(block.numRows(), from + scores.length);
        block.scores(from, to, weights, scores);
        for (int r = from; r < to; r++) {
          sums.add(block.label(r), scores[r - from] + intercept, block.weight(r));
        }
      }
    }
    return sums;
  }
}
