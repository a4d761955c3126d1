package dev.triptych.peer;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.PoissonLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Model;
import dev.triptych.spark.model.MllibModels;
import dev.triptych.spark.rdd.Broadcasts;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.commons.lang3.StringUtils;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.api.java.function.Function;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.ml.classification.ProbabilisticClassificationModel;
import org.apache.spark.mllib.evaluation.BinaryClassificationMetrics;
import scala.Tuple2;

/**
 * What MLlib's evaluators say of final weights on a test set, by their names: the area under the
 * ROC curve and, where MLlib's model gives probabilities, the log loss. Without SQL, whose first
 * query alone would take seconds. Off the training clock.
 */
public final class MllibEvaluation {
  /** As MLlib's evaluator has it: points of the ROC curve. */
  private static final int BINS = 1000;

  private MllibEvaluation() {}

  /**
   * The metrics by MLlib's names; of regressions only the mean Poisson deviance.
   *
   * @param weights length numParameters
   */
  public static Map<String, Double> of(Model model, double[] weights, JavaRDD<ExampleBlock> test) {
    Map<String, Double> metrics = new LinkedHashMap<>();
    Broadcast<double[]> shared =
        JavaSparkContext.fromSparkContext(test.context()).broadcast(weights);
    return Broadcasts.destroyAfter(
        shared,
        () -> {
          if (MllibModels.of(model, weights).orElse(null)
              instanceof ProbabilisticClassificationModel<?, ?>) {
            metrics.put(
                "logLoss",
                mean(test, block -> model.lossSum(block.withWeights(null), shared.value())));
          } else if (model instanceof LinearModel linear && linear.loss() instanceof PoissonLoss) {
            // The weights of test counts are exposures.
            metrics.put("deviance", 2 * mean(test, block -> model.lossSum(block, shared.value())));
          }
          if (model.labelKind() == LabelKind.BINARY) {
            JavaRDD<Tuple2<Object, Object>> scored =
                test.flatMap(block -> scores(model, block, shared.value()).iterator());
            BinaryClassificationMetrics curve = new BinaryClassificationMetrics(scored.rdd(), BINS);
            metrics.put("areaUnderROC", areaUnderRoc(curve));
            curve.unpersist();
          }
          return metrics;
        });
  }

  /** Its sort is a shuffle, and Spark names an unreachable host only deep in its message. */
  private static double areaUnderRoc(BinaryClassificationMetrics curve) {
    try {
      return curve.areaUnderROC();
    } catch (Exception e) { // Scala throws checked exceptions without declaring them.
      String cause = StringUtils.substringAfterLast(String.valueOf(e.getMessage()), "Caused by: ");
      if (cause.isEmpty() || !String.valueOf(e.getMessage()).contains("FetchFailedException")) {
        throw e;
      }
      throw new IllegalStateException(
          "the executors could not exchange the scores of the test rows: "
              + cause.lines().findFirst().orElse(""),
          e);
    }
  }

  /**
   * Returns the RMSE of ratings that are limited to a range, as the saved pipeline predicts them.
   */
  public static Map<String, Double> ofRatings(
      Model model, double[] weights, JavaRDD<ExampleBlock> test, double min, double max) {
    Broadcast<double[]> shared =
        JavaSparkContext.fromSparkContext(test.context()).broadcast(weights);
    Function<ExampleBlock, Double> squares =
        block ->
            IntStream.range(0, block.numRows())
                .mapToDouble(
                    r ->
                        Math.max(min, Math.min(max, model.score(block, r, shared.value())))
                            - block.label(r))
                .map(error -> error * error)
                .sum();
    return Map.of("rmse", Math.sqrt(Broadcasts.destroyAfter(shared, () -> mean(test, squares))));
  }

  private static double mean(JavaRDD<ExampleBlock> test, Function<ExampleBlock, Double> sum) {
    return test.map(sum).reduce(Double::sum)
        / test.map(block -> (double) block.numRows()).reduce(Double::sum);
  }

  /** Score and label, 0 or 1, of each example. */
  private static List<Tuple2<Object, Object>> scores(
      Model model, ExampleBlock block, double[] weights) {
    List<Tuple2<Object, Object>> scores = new ArrayList<>(block.numRows());
    for (int r = 0; r < block.numRows(); r++) {
      scores.add(new Tuple2<>(model.score(block, r, weights), block.label(r) > 0 ? 1.0 : 0.0));
    }
    return scores;
  }
}
