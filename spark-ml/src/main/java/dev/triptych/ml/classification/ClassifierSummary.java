package dev.triptych.ml.classification;

import dev.triptych.ml.Fit;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.apache.spark.ml.classification.ClassificationModel;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.param.shared.HasWeightCol;
import org.apache.spark.ml.util.HasTrainingSummary;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;

/**
 * Creates a classifier's training summary. MLlib plans the queries of its metrics during the fit,
 * which fixes the files that they read. These metrics reuse the plan that training executed, so
 * they also ignore rows that a table gains later.
 */
@FunctionalInterface
interface ClassifierSummary<S> {
  /** Calls the constructor of MLlib's summary. */
  S of(
      Dataset<Row> predictions,
      String scoreCol,
      String predictionCol,
      String labelCol,
      String weightCol,
      double[] objectiveHistory);

  /** Gives the model of a fit its summary, and returns it. */
  static <S, M extends ClassificationModel<?, ?> & HasTrainingSummary<S>> M added(
      M model, Fit fit, ClassifierSummary<S> constructor) {
    Dataset<?> dataset = fit.rows().dataset();
    var copy = (ClassificationModel<?, ?>) model.copy(ParamMap.empty());
    var outputs = fit.rows().params().copyValues(copy, ParamMap.empty()).findSummaryModel();
    ClassificationModel<?, ?> scorer = outputs._1();
    Supplier<Dataset<Row>> asRead = fit.rows().asRead();
    double[] history = fit.objectiveHistory();
    return fit.withSummary(
        model,
        () -> {
          String label = "triptych label";
          String weight = "triptych weight";
          String features = "triptych features";
          Dataset<Row> predictions =
              scorer.transform(
                  asRead.get().toDF(label, weight, features),
                  new ParamMap().put(scorer.featuresCol().w(features)));
          S summary =
              constructor.of(predictions, outputs._2(), outputs._3(), label, weight, history);
          // The metrics have their queries now; the accessors show the user's dataset.
          String weightCol =
              scorer instanceof HasWeightCol weighted && weighted.isDefined(weighted.weightCol())
                  ? weighted.getWeightCol()
                  : "weightCol";
          overwrite(
              summary,
              Map.of(
                  "predictions",
                  scorer.transform(dataset),
                  "labelCol",
                  scorer.getLabelCol(),
                  "weightCol",
                  weightCol));
          return summary;
        });
  }

  private static void overwrite(Object summary, Map<String, Object> fields) {
    try {
      for (Map.Entry<String, Object> field : fields.entrySet()) {
        FieldUtils.writeField(summary, field.getKey(), field.getValue(), true);
      }
    } catch (IllegalAccessException | IllegalArgumentException e) {
      throw new IllegalStateException(
          "this version of Spark has an incompatible training summary", e);
    }
  }
}
