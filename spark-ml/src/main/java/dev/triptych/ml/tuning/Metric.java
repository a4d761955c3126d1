package dev.triptych.ml.tuning;

import dev.triptych.spark.cluster.TreeReduction;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalDouble;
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
          ? summed(() -> new RegressionSums(RegressionSums.MEAN_SCORE, false))
          : summed(() -> new ClassSums(name, label, beta));
    } else if (evaluator.getClass() == RegressionEvaluator.class) {
      var regression = (RegressionEvaluator) evaluator;
      String name = regression.getMetricName();
      boolean isThroughOrigin = regression.getThroughOrigin();
      return summed(() -> new RegressionSums(name, isThroughOrigin));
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
  }

  /** Returns the metric that takes one Spark job. */
  private static <S extends Sums<S>> Metric summed(Function0<S> empty) {
    return (scores, numModels) -> {
      JavaRDD<List<S>> partitions =
          scores.mapPartitions(
              blocks -> {
                List<S> sums = new ArrayList<>();
                for (int k = 0; k < numModels; k++) {
                  sums.add(empty.call());
                }
                blocks.forEachRemaining(block -> sums.get(block.modelIndex).add(block));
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
              numModels * Sums.TYPICAL_BYTES,
              TreeReduction.DEFAULT_DEPTH);
      return totals.stream().map(Sums::value).toList();
    };
  }

  /** The sufficient statistics of a metric, for one model. */
  interface Sums<S extends Sums<S>> extends Serializable {
    /** A rough size, which only decides whether executors merge the sums first. */
    long TYPICAL_BYTES = 4096;

    void add(Scores scores);

    void merge(S other);

    /** See {@link Metric#compute}. */
    OptionalDouble value();
  }
}
