package dev.triptych.ml.tuning;

import java.util.List;
import java.util.OptionalDouble;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.evaluation.BinaryClassificationEvaluator;
import org.apache.spark.ml.evaluation.Evaluator;
import org.apache.spark.ml.evaluation.MulticlassClassificationEvaluator;
import org.apache.spark.ml.evaluation.RegressionEvaluator;
import org.jspecify.annotations.Nullable;

/** An evaluator's metric, computed for several models at once. */
@FunctionalInterface
interface Metric {
  /**
   * Returns one value per model; runs Spark jobs. A value is empty if the labels and weights leave
   * the metric undefined, and NaN if the model's scores do.
   */
  List<OptionalDouble> compute(JavaRDD<Scores> scores, int numModels);

  /** Returns null for other evaluators than these three, including their subclasses. */
  static @Nullable Metric of(Evaluator evaluator) {
    if (evaluator.getClass() == BinaryClassificationEvaluator.class) {
      var binary = (BinaryClassificationEvaluator) evaluator;
      // The default bins can put all rare positives into the first one.
      int numBins = binary.isSet(binary.numBins()) ? binary.getNumBins() : 0;
      return AreaUnderCurve.of(binary.getMetricName(), numBins);
    } else if (evaluator.getClass() == MulticlassClassificationEvaluator.class) {
      var multiclass = (MulticlassClassificationEvaluator) evaluator;
      String name = multiclass.getMetricName();
      double label = multiclass.getMetricLabel();
      double beta = multiclass.getBeta();
      return name.equals("logLoss")
          ? MetricSums.metric(() -> new RegressionSums(RegressionSums.MEAN_SCORE, false))
          : MetricSums.metric(() -> new ClassSums(name, label, beta));
    } else if (evaluator.getClass() == RegressionEvaluator.class) {
      var regression = (RegressionEvaluator) evaluator;
      String name = regression.getMetricName();
      boolean isThroughOrigin = regression.getThroughOrigin();
      return MetricSums.metric(() -> new RegressionSums(name, isThroughOrigin));
    }
    return null;
  }
}
