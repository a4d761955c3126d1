package dev.triptych.ml;

import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.lit;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.metrics.FitQuality.FoldedLoss;
import dev.triptych.core.metrics.Metric;
import dev.triptych.spark.read.InternalRows;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.param.Params;
import org.apache.spark.ml.regression.GeneralizedLinearRegression;
import org.apache.spark.sql.Column;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.jspecify.annotations.Nullable;

/** Scores the output columns of an MLlib model, by the loss that it was trained on. */
final class PredictionQuality {
  private static final String OUTPUT = "triptych_output";
  private static final double MIN_PROBABILITY = 1e-15;

  private enum Kind {
    LOG_LOSS(Metric.LOG_LOSS.label, "probabilityCol"),
    HINGE("hinge loss", "rawPredictionCol"),
    DEVIANCE(Metric.DEVIANCE.label, "predictionCol"),
    SQUARED(Metric.RMSE.label, "predictionCol");

    private final String metric;
    private final String param;

    Kind(String metric, String param) {
      this.metric = metric;
      this.param = param;
    }

    static Kind of(Params estimator) {
      if (estimator.hasParam(HINGE.param)) {
        return estimator.hasParam(LOG_LOSS.param) ? LOG_LOSS : HINGE;
      }
      return estimator instanceof GeneralizedLinearRegression glm
              && glm.getFamily().equalsIgnoreCase("poisson")
          ? DEVIANCE
          : SQUARED;
    }

    /** Takes the label and the model's output. */
    double loss(Row row) {
      double y = row.getDouble(0);
      if (row.get(1) instanceof Vector byClass) {
        double own = y < byClass.size() ? byClass.apply((int) y) : 0;
        return this == HINGE ? Math.max(0, 1 - own) : -Math.log(Math.max(MIN_PROBABILITY, own));
      }
      double mean = ((Number) row.get(1)).doubleValue();
      return this == SQUARED
          ? (y - mean) * (y - mean)
          : 2 * ((y == 0 ? 0 : y * Math.log(y / mean)) - y + mean);
    }
  }

  private PredictionQuality() {}

  /** Returns null if no row can be scored. Changes the model's output columns. */
  static @Nullable FitQuality of(Params estimator, Model<?> model, Dataset<Row> heldOut) {
    Kind kind = Kind.of(estimator);
    model.set(kind.param, OUTPUT);
    return InternalRows.external(
            model
                .transform(heldOut)
                .select(
                    column(estimator, estimator.hasParam("ratingCol") ? "ratingCol" : "labelCol"),
                    col(OUTPUT),
                    column(estimator, "weightCol")))
        .filter(row -> row.getDouble(2) > 0)
        .aggregate(
            new FoldedLoss(),
            (sums, row) -> sums.add(row.getDouble(2) * kind.loss(row), row.getDouble(2)),
            FoldedLoss::merge)
        .quality(kind.metric, kind == Kind.SQUARED ? Math::sqrt : mean -> mean);
  }

  /** Returns the numbers of the column that a param names, or ones. */
  private static Column column(Params estimator, String param) {
    String name =
        estimator.hasParam(param) && estimator.isDefined(estimator.getParam(param))
            ? (String) estimator.getOrDefault(estimator.getParam(param))
            : "";
    return name.isEmpty() ? lit(1.0) : col(name).cast("double");
  }
}
