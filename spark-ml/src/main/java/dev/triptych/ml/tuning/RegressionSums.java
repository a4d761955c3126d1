package dev.triptych.ml.tuning;

import dev.triptych.ml.tuning.Metric.Scores;
import java.util.OptionalDouble;

/**
 * The metrics of {@code RegressionEvaluator}. None depends on the unit of the weights; MLlib's R²
 * does, because it takes their sum for a number of rows.
 */
final class RegressionSums implements Metric.Sums<RegressionSums> {
  private static final long serialVersionUID = 1L;

  /** The name of a further metric, for scores that are losses. */
  static final String MEAN_SCORE = "meanScore";

  private final String name;
  private final boolean isThroughOrigin;
  private double totalWeight;
  private double labelMean;

  // Weighted sums.
  private double squaredDeviations;
  private double squaredErrors;
  private double absoluteErrors;
  private double scores;
  private double squaredScores;

  RegressionSums(String name, boolean isThroughOrigin) {
    this.name = name;
    this.isThroughOrigin = isThroughOrigin;
  }

  @Override
  public void add(Scores block) {
    for (int k = 0; k < block.values.length; k++) {
      double weight = block.weights[k];
      if (weight > 0) {
        double score = block.values[k];
        double error = block.labels[k] - score;
        addLabels(block.labels[k], weight);
        squaredErrors += weight * error * error;
        absoluteErrors += weight * Math.abs(error);
        scores += weight * score;
        squaredScores += weight * score * score;
      }
    }
  }

  @Override
  public void merge(RegressionSums other) {
    if (other.totalWeight > 0) {
      addLabels(other.labelMean, other.totalWeight);
      squaredDeviations += other.squaredDeviations;
      squaredErrors += other.squaredErrors;
      absoluteErrors += other.absoluteErrors;
      scores += other.scores;
      squaredScores += other.squaredScores;
    }
  }

  /** Welford's update, under which equal labels have no deviation at all. */
  private void addLabels(double mean, double weight) {
    double shift = mean - labelMean;
    double share = weight / (totalWeight + weight);
    squaredDeviations += totalWeight * share * shift * shift;
    labelMean += share * shift;
    totalWeight += weight;
  }

  @Override
  public OptionalDouble value() {
    double total = squaredDeviations + (isThroughOrigin ? totalWeight * labelMean * labelMean : 0);
    if (totalWeight == 0 || (name.equals("r2") && total == 0)) {
      return OptionalDouble.empty();
    }
    return OptionalDouble.of(
        switch (name) {
          case MEAN_SCORE -> scores / totalWeight;
          case "mse" -> squaredErrors / totalWeight;
          case "rmse" -> Math.sqrt(squaredErrors / totalWeight);
          case "mae" -> absoluteErrors / totalWeight;
          case "var" ->
              (squaredScores - 2 * labelMean * scores) / totalWeight + labelMean * labelMean;
          case "r2" -> 1 - squaredErrors / total;
          default -> throw new IllegalArgumentException("unknown metric " + name);
        });
  }
}
