package dev.triptych.experiment;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.loss.PoissonLoss;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.DivergenceRule;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.recommendation.RatingProblem;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.evaluate.TestMetric;
import dev.triptych.spark.model.MllibModels;
import dev.triptych.spark.rdd.Broadcasts;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import org.apache.commons.lang3.StringUtils;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.Function;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.ml.classification.ProbabilisticClassificationModel;
import org.apache.spark.mllib.evaluation.BinaryClassificationMetrics;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import scala.Tuple2;

/**
 * Evaluates a run's final weights on the test set, as MLlib's evaluators would. It uses no SQL,
 * whose first query alone would take seconds.
 */
final class TestMetrics {
  /** AUC on a test set that the user did not ask for must not displace the cost calibration. */
  private static final double SPARE_SECONDS = 20;

  /** The points of the ROC curve, as in MLlib's evaluator. */
  private static final int BINS = 1000;

  private static final Logger LOG = LoggerFactory.getLogger(TestMetrics.class);

  private TestMetrics() {}

  /**
   * Evaluates a test set that the user asked for even after the budget, and any other if time
   * allows.
   */
  static void ifWanted(ExperimentRunner runner, Experiment experiment, Runnable evaluation) {
    boolean isAsked =
        experiment.problem().test() != null || experiment.problem().holdoutShare() != null;
    double seconds = isAsked ? Double.POSITIVE_INFINITY : runner.budget().secondsLeft();
    if (seconds > SPARE_SECONDS || !experiment.isAdaptive()) {
      try {
        runner
            .budget()
            .within(seconds, runner.spark().sparkContext(), Executors.callable(evaluation, true));
      } catch (TimeBudget.Expired e) {
        LOG.debug("no time for AUC and log loss; the run keeps the metric of its trace");
      }
    }
  }

  /** Without the trained model, only the metric of the trace is known. */
  static Map<String, Double> of(LoadedProblem problem, TrainingRun run, @Nullable Model trained) {
    boolean withAll = trained != null;
    double[] weights = run.weights();
    Double metric =
        run.trace().isEmpty() ? null : run.trace().get(run.trace().size() - 1).testMetric();
    LoadedRatings log = problem.log();
    RatingProblem grouped = problem.grouped();
    if (trained != null
        && grouped != null
        && log != null
        && log.test() != null
        && weights != null
        && DivergenceRule.isFinite(weights)) {
      Map<String, Double> metrics = new LinkedHashMap<>();
      log.metrics(grouped, trained, weights, log.test())
          .forEach((name, value) -> metrics.put(name.fieldName, value));
      return metrics;
    }
    if (metric == null) {
      return Map.of();
    }
    Model model = problem.objective().model();
    Map<String, Double> metrics = new LinkedHashMap<>();
    metrics.put(TestMetric.of(model.labelKind()).fieldName(), metric);
    JavaRDD<ExampleBlock> test = problem.data().test();
    if (withAll
        && test != null
        && weights != null
        && weights.length <= Experiment.MAX_COLLECTED
        && DivergenceRule.isFinite(weights)) {
      Broadcast<double[]> shared = Broadcasts.of(test.context(), weights);
      metrics.putAll(
          Broadcasts.destroyAfter(shared, () -> of(model, shared, test, problem.ratings())));
    }
    Double rmse = metrics.get(Metric.RMSE.fieldName);
    if (withAll && rmse != null && model.labelKind() == LabelKind.REAL) {
      double deviation = Objects.requireNonNull(problem.constantMetrics().get(Metric.RMSE));
      metrics.put(Metric.R2.fieldName, 1 - Math.pow(rmse / deviation, 2));
    }
    return metrics;
  }

  private static Map<String, Double> of(
      Model model,
      Broadcast<double[]> weights,
      JavaRDD<ExampleBlock> test,
      @Nullable Ratings ratings) {
    Map<String, Double> metrics = new LinkedHashMap<>();
    if (ratings != null) {
      double min = ratings.min();
      double max = ratings.max();
      double squares = mean(test, block -> squaredErrors(model, block, weights.value(), min, max));
      metrics.put(Metric.RMSE.fieldName, Math.sqrt(squares));
    } else if (MllibModels.of(model, weights.value()).orElse(null)
        instanceof ProbabilisticClassificationModel<?, ?>) {
      double loss = mean(test, block -> model.lossSum(block.withWeights(null), weights.value()));
      metrics.put(Metric.LOG_LOSS.fieldName, loss);
    } else if (ModelFamily.of(model).scoreLoss() instanceof PoissonLoss) {
      // The weights of test counts are exposures.
      double loss = mean(test, block -> model.lossSum(block, weights.value()));
      metrics.put(Metric.DEVIANCE.fieldName, 2 * loss);
    }
    if (model.labelKind() == LabelKind.BINARY) {
      JavaRDD<Tuple2<Object, Object>> scored =
          test.flatMap(block -> scores(model, block, weights.value()).iterator());
      BinaryClassificationMetrics curve = new BinaryClassificationMetrics(scored.rdd(), BINS);
      metrics.put(Metric.AUC.fieldName, areaUnderRoc(curve));
      curve.unpersist();
    }
    return metrics;
  }

  /** Limits the ratings to their range, as the saved pipeline does. */
  private static double squaredErrors(
      Model model, ExampleBlock block, double[] weights, double min, double max) {
    return IntStream.range(0, block.numRows())
        .mapToDouble(
            r -> Math.max(min, Math.min(max, model.score(block, r, weights))) - block.label(r))
        .map(error -> error * error)
        .sum();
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
