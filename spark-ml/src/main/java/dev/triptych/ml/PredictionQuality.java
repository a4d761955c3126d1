package dev.triptych.ml;

import static org.apache.spark.sql.functions.col;
import static org.apache.spark.sql.functions.lit;

import dev.triptych.core.metrics.FitQuality;
import dev.triptych.core.metrics.FitQuality.FoldedLoss;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.metrics.ValidationSums;
import dev.triptych.spark.read.InternalRows;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.Model;
import org.apache.spark.ml.classification.ClassificationModel;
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

  private PredictionQuality() {}

  /** Returns null if no row can be scored. Changes the model's output columns. */
  static @Nullable FitQuality of(Params estimator, Model<?> model, Dataset<Row> heldOut) {
    Metric metric = metric(estimator);
    model.set(
        metric == null
            ? "rawPredictionCol"
            : metric == Metric.LOG_LOSS ? "probabilityCol" : "predictionCol",
        OUTPUT);
    JavaRDD<Row> rows =
        InternalRows.external(
                model
                    .transform(heldOut)
                    .select(
                        column(
                            estimator, estimator.hasParam("ratingCol") ? "ratingCol" : "labelCol"),
                        col(OUTPUT),
                        column(estimator, "weightCol")))
            .filter(row -> row.getDouble(2) > 0);
    FitQuality loss =
        rows.aggregate(
                new FoldedLoss(),
                (sums, row) -> sums.add(row.getDouble(2) * loss(metric, row), row.getDouble(2)),
                FoldedLoss::merge)
            .quality(
                metric == null ? "hinge loss" : metric.label,
                metric == null ? mean -> mean : metric::ofMean);
    if (loss == null || !(model instanceof ClassificationModel<?, ?> classifier)) {
      return loss;
    }
    Metric usual = classifier.numClasses() == 2 ? Metric.AUC : Metric.ACCURACY;
    ValidationSums sums =
        rows.aggregate(
            new ValidationSums(usual),
            (own, row) ->
                own.addToMetric(
                    score(metric, usual, row.getAs(1)), row.getDouble(0), row.getDouble(2)),
            ValidationSums::merge);
    return loss.with(usual, sums.result().metric());
  }

  /** Returns the predicted class, or the margin of two classes. */
  private static double score(@Nullable Metric loss, Metric usual, Vector byClass) {
    if (usual == Metric.ACCURACY) {
      return byClass.argmax();
    }
    return loss == null ? byClass.apply(1) : Math.log(byClass.apply(1) / byClass.apply(0));
  }

  /** Returns null for the hinge loss. */
  private static @Nullable Metric metric(Params estimator) {
    if (estimator.hasParam("rawPredictionCol")) {
      return estimator.hasParam("probabilityCol") ? Metric.LOG_LOSS : null;
    }
    return estimator instanceof GeneralizedLinearRegression glm
            && glm.getFamily().equalsIgnoreCase("poisson")
        ? Metric.DEVIANCE
        : Metric.RMSE;
  }

  /** Takes the label and the model's output. */
  private static double loss(@Nullable Metric metric, Row row) {
    double label = row.getDouble(0);
    double output =
        row.get(1) instanceof Vector byClass
            ? (label < byClass.size() ? byClass.apply((int) label) : 0)
            : ((Number) row.get(1)).doubleValue();
    return metric == null ? Math.max(0, 1 - output) : metric.term(label, output);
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
