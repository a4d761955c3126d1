package dev.triptych.spark.table;

import dev.triptych.core.metrics.Metric;
import dev.triptych.core.metrics.PredictionSums;
import dev.triptych.core.metrics.PredictionSums.OfClasses;
import dev.triptych.core.metrics.PredictionSums.OfNumbers;
import dev.triptych.core.metrics.Scorecard;
import dev.triptych.spark.read.InternalRows;
import java.util.List;
import org.apache.spark.api.java.function.Function4;
import org.apache.spark.ml.evaluation.BinaryClassificationEvaluator;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.jspecify.annotations.Nullable;

/** Computes the metrics of predictions in a table, all of whose rows have a label. */
final class PredictionScores {
  private PredictionScores() {}

  static Scorecard ofNumbers(
      Dataset<Row> rows, Column label, Column prediction, boolean areCounts) {
    return areCounts
        ? ofExposures(rows, label, prediction, functions.lit(1.0))
        : scorecard(rows, new OfNumbers(), OfNumbers::add, label, prediction, functions.lit(1.0));
  }

  /** Scores counts beside a constant rate. */
  static Scorecard ofExposures(
      Dataset<Row> rows, Column label, Column prediction, Column exposure) {
    return scorecard(rows, new OfNumbers(), OfNumbers::addCount, label, prediction, exposure);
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
    Scorecard scores =
        scorecard(
            rows,
            new OfClasses(),
            (sums, actual, predicted, likelihood) ->
                sums.add(actual, predicted, 1).addLogLoss(Metric.LOG_LOSS.term(actual, likelihood)),
            index,
            functions.when(isRight, index).otherwise(-1),
            probabilities == null
                ? functions.lit(Double.NaN)
                : functions.coalesce(functions.get(probabilities, index), functions.lit(0)));
    if (classes.size() == 2 && !scores.constant().isEmpty()) {
      Dataset<Row> ranked = rows.select(label.as("label"), confidence.as("rawPrediction"));
      scores.model().put(Metric.AUC, new BinaryClassificationEvaluator().evaluate(ranked));
    }
    return scores;
  }

  /** Sums three columns of numbers, in the rows that have a prediction; a Spark job. */
  private static <S extends PredictionSums<S>> Scorecard scorecard(
      Dataset<Row> rows,
      S empty,
      Function4<S, Double, Double, Double, S> add,
      Column label,
      Column prediction,
      Column third) {
    return InternalRows.of(
            rows.where(prediction.isNotNull())
                .select(label.cast("double"), prediction.cast("double"), third.cast("double")))
        .aggregate(
            empty,
            (sums, row) -> add.call(sums, row.getDouble(0), row.getDouble(1), row.getDouble(2)),
            (sums, others) -> sums.merge(others))
        .scorecard();
  }
}
