package dev.triptych.ml.tuning;

import dev.triptych.core.metrics.PredictionSums;
import dev.triptych.core.metrics.PredictionSums.OfClasses;
import dev.triptych.core.metrics.PredictionSums.OfNumbers;
import dev.triptych.spark.cluster.TreeReduction;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
import java.util.function.Function;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.Function0;
import org.apache.spark.ml.evaluation.BinaryClassificationEvaluator;
import org.apache.spark.ml.evaluation.Evaluator;
import org.apache.spark.ml.evaluation.MulticlassClassificationEvaluator;
import org.apache.spark.ml.evaluation.RegressionEvaluator;
import org.jspecify.annotations.Nullable;

/** An evaluator's metric, computed for several models at once. */
@FunctionalInterface
interface Metric {
  /** The rough size of one model's sums, which only decides whether executors merge them first. */
  long TYPICAL_BYTES = 4096;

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
      // The scores of the log loss are the rows' losses.
      return name.equals("logLoss")
          ? summed(OfNumbers::new, sums -> sums.value("mean", false))
          : summed(
              OfClasses::new,
              sums -> sums.value(name, multiclass.getMetricLabel(), multiclass.getBeta()));
    } else if (evaluator.getClass() == RegressionEvaluator.class) {
      var regression = (RegressionEvaluator) evaluator;
      return summed(
          OfNumbers::new,
          sums -> sums.value(regression.getMetricName(), regression.getThroughOrigin()));
    }
    return null;
  }

  /** One model's scores for consecutive validation rows. */
  final class Scores implements Serializable {
    private static final long serialVersionUID = 1L;

    final int modelIndex;
    final double[] values;
    final double[] labels;
    final double[] weights;

    Scores(int modelIndex, double[] values, double[] labels, double[] weights) {
      this.modelIndex = modelIndex;
      this.values = values;
      this.labels = labels;
      this.weights = weights;
    }

    void addTo(PredictionSums<?> sums) {
      for (int k = 0; k < values.length; k++) {
        sums.add(labels[k], values[k], weights[k]);
      }
    }
  }

  /** Returns the metric that takes one Spark job. */
  private static <S extends PredictionSums<S>> Metric summed(
      Function0<S> empty, Function<S, OptionalDouble> value) {
    return (scores, numModels) -> {
      JavaRDD<List<S>> partitions =
          scores.mapPartitions(
              blocks -> {
                List<S> sums = new ArrayList<>();
                for (int k = 0; k < numModels; k++) {
                  sums.add(empty.call());
                }
                blocks.forEachRemaining(block -> block.addTo(sums.get(block.modelIndex)));
                return List.of(sums).iterator();
              });
      List<S> totals =
          TreeReduction.reduce(
              partitions,
              (sums, others) -> {
                for (int k = 0; k < numModels; k++) {
                  sums.get(k).merge(others.get(k));
                }
                return sums;
              },
              numModels * TYPICAL_BYTES,
              TreeReduction.DEFAULT_DEPTH);
      return totals.stream().map(value).toList();
    };
  }
}
