package dev.triptych.ml.tuning;

import org.apache.spark.mllib.linalg.Vectors;
import org.apache.spark.mllib.stat.MultivariateOnlineSummarizer;

/** The metrics of {@code RegressionEvaluator}, with the formulas of {@code RegressionMetrics}. */
final class RegressionSums implements MetricSums<RegressionSums> {
  private static final long serialVersionUID = 1L;

  /** The name of a further metric, for scores that are losses. */
  static final String MEAN_SCORE = "meanScore";

  private static final int LABEL = 0;
  private static final int ERROR = 1;
  private static final int SCORE = 2;

  private final String name;
  private final boolean isThroughOrigin;
  private final MultivariateOnlineSummarizer summary = new MultivariateOnlineSummarizer();

  RegressionSums(String name, boolean isThroughOrigin) {
    this.name = name;
    this.isThroughOrigin = isThroughOrigin;
  }

  @Override
  public void add(Scores scores) {
    double[] row = new double[3];
    var vector = Vectors.dense(row);
    for (int k = 0; k < scores.values.length; k++) {
      row[LABEL] = scores.labels[k];
      row[ERROR] = scores.labels[k] - scores.values[k];
      row[SCORE] = scores.values[k];
      summary.add(vector, scores.weights[k]);
    }
  }

  @Override
  public void merge(RegressionSums other) {
    summary.merge(other.summary);
  }

  @Override
  public double value() {
    double weight = summary.weightSum();
    if (weight == 0) {
      return Double.NaN;
    }
    double labelMean = summary.mean().apply(LABEL);
    double scoreMean = summary.mean().apply(SCORE);
    return switch (name) {
      case MEAN_SCORE -> scoreMean;
      case "mse" -> squares(ERROR) / weight;
      case "rmse" -> Math.sqrt(squares(ERROR) / weight);
      case "mae" -> summary.normL1().apply(ERROR) / weight;
      case "var" -> squares(SCORE) / weight + labelMean * labelMean - 2 * labelMean * scoreMean;
      case "r2" ->
          1
              - squares(ERROR)
                  / (isThroughOrigin
                      ? squares(LABEL)
                      : summary.variance().apply(LABEL) * (weight - 1));
      default -> Double.NaN;
    };
  }

  private double squares(int column) {
    return Math.pow(summary.normL2().apply(column), 2);
  }
}
