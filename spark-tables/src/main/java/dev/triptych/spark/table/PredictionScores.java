package dev.triptych.spark.table;

import dev.triptych.core.metrics.Metric;
import dev.triptych.core.metrics.Scorecard;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.ml.evaluation.BinaryClassificationEvaluator;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/** Computes the metrics of predictions in a table, all of whose rows have a label. */
final class PredictionScores {
  /** The smallest probability in the log loss, as in MLlib's evaluator. */
  private static final double MIN_PROBABILITY = 1e-15;

  private PredictionScores() {}

  static Scorecard ofNumbers(
      Dataset<Row> rows, Column label, Column prediction, boolean areCounts) {
    return ofNumbers(rows, label, prediction, functions.lit(1.0), areCounts);
  }

  /** Scores counts beside a constant rate. */
  static Scorecard ofExposures(
      Dataset<Row> rows, Column label, Column prediction, Column exposure) {
    return ofNumbers(rows, label, prediction, exposure, true);
  }

  private static Scorecard ofNumbers(
      Dataset<Row> rows, Column label, Column prediction, Column exposure, boolean areCounts) {
    Column mean = functions.greatest(prediction, functions.lit(Double.MIN_NORMAL));
    Column rate = functions.avg(label).divide(functions.avg(exposure));
    Row row =
        rows.select(
                functions.avg(label),
                // The mean square of label − rate · exposure, whose mean is 0.
                functions
                    .var_pop(label)
                    .minus(rate.multiply(2).multiply(functions.covar_pop(label, exposure)))
                    .plus(rate.multiply(rate).multiply(functions.var_pop(exposure))),
                functions.avg(functions.pow(prediction.minus(label), 2)),
                meanTimesLog(label, label.divide(exposure))
                    .plus(functions.avg(label).multiply(functions.log(functions.avg(exposure)))),
                meanTimesLog(label, label)
                    .plus(
                        functions.avg(
                            mean.minus(label).minus(label.multiply(functions.log(mean))))),
                functions.min(label))
            .first();
    if (row.isNullAt(0)) {
      return new Scorecard(Map.of(), Map.of());
    }
    double variance = row.getDouble(1);
    Map<Metric, Double> metrics = new EnumMap<>(Metric.class);
    metrics.put(Metric.RMSE, Math.sqrt(row.getDouble(2)));
    if (areCounts && row.getDouble(5) >= 0) {
      metrics.put(Metric.DEVIANCE, 2 * row.getDouble(4));
    } else if (variance > 0) {
      metrics.put(Metric.R2, 1 - row.getDouble(2) / variance);
    }
    // A constant is trivially perfect for a single label.
    return new Scorecard(
        metrics,
        variance > 0
            ? Scorecard.constantOfNumbers(row.getDouble(0), variance, row.getDouble(3))
            : Map.of());
  }

  /** Returns the mean of y log x, in which labels up to 0 count as 0. */
  private static Column meanTimesLog(Column label, Column x) {
    return functions.avg(
        functions.when(label.gt(0), label.multiply(functions.log(x))).otherwise(0.0));
  }

  /**
   * Scores a classifier.
   *
   * @param label the index of the class
   * @param probabilities by class, or null if the model has none
   * @param confidence in the positive class, if there are two
   */
  static Scorecard ofClasses(
      Dataset<Row> rows,
      Column label,
      List<String> classes,
      Column prediction,
      @Nullable Column probabilities,
      Column confidence) {
    Column index = label.cast("int");
    Column isRight =
        prediction
            .cast("string")
            .equalTo(functions.get(functions.lit(classes.toArray(String[]::new)), index));
    Column likelihood =
        probabilities == null ? functions.lit(1.0) : functions.get(probabilities, index);
    List<Row> byClass =
        rows.groupBy(index)
            .agg(
                functions.sum(functions.lit(1.0)),
                functions.sum(isRight.cast("double")),
                functions.sum(
                    functions.log(functions.greatest(likelihood, functions.lit(MIN_PROBABILITY)))))
            .collectAsList();
    double[] counts = byClass.stream().mapToDouble(row -> row.getDouble(1)).toArray();
    double total = Arrays.stream(counts).sum();
    Map<Metric, Double> metrics = new EnumMap<>(Metric.class);
    metrics.put(
        Metric.ACCURACY, byClass.stream().mapToDouble(row -> row.getDouble(2)).sum() / total);
    if (probabilities != null) {
      metrics.put(
          Metric.LOG_LOSS, 0 - byClass.stream().mapToDouble(row -> row.getDouble(3)).sum() / total);
    }
    if (classes.size() == 2 && counts.length == 2) {
      metrics.put(
          Metric.AUC,
          new BinaryClassificationEvaluator()
              .evaluate(rows.select(label.as("label"), confidence.as("rawPrediction"))));
    }
    return new Scorecard(
        metrics, counts.length > 1 ? Scorecard.constantOfClasses(counts) : Map.of());
  }
}
