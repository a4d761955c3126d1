package dev.triptych.ml.tuning;

import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.ml.evaluation.BinaryClassificationEvaluator;
import org.apache.spark.ml.evaluation.Evaluator;
import org.apache.spark.ml.evaluation.MulticlassClassificationEvaluator;
import org.apache.spark.ml.evaluation.RegressionEvaluator;
import org.jspecify.annotations.Nullable;

/** An evaluator's metric, computed for several models at once. */
@FunctionalInterface
interface Metric {
  /** Returns one value per model, NaN where it is undefined; runs Spark jobs. */
  double[] compute(JavaRDD<Scores> scores, int numModels);

  /** Returns null for other evaluators than these three, including their subclasses. */
  static @Nullable Metric of(Evaluator evaluator) {
    if (evaluator.getClass() == BinaryClassificationEvaluator.class) {
      var binary = (BinaryClassificationEvaluator) evaluator;
      return AreaUnderCurve.of(binary.getMetricName(), binary.getNumBins());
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
