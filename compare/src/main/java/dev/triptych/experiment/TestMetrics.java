package dev.triptych.experiment;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.model.Model;
import dev.triptych.core.training.DivergenceRule;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.RatingProblem;
import dev.triptych.peer.MllibEvaluation;
import dev.triptych.spark.data.Ratings;
import dev.triptych.spark.evaluate.TestMetric;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Executors;
import org.apache.spark.api.java.JavaRDD;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Evaluates a run's final weights on the test set. */
final class TestMetrics {
  /** AUC on a test set that the user did not ask for must not displace the cost calibration. */
  private static final double SPARE_SECONDS = 20;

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
    RatingProblem grouped = problem.training().ratings();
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
      Ratings ratings = problem.ratings();
      metrics.putAll(
          ratings == null
              ? MllibEvaluation.of(model, weights, test)
              : MllibEvaluation.ofRatings(model, weights, test, ratings.min(), ratings.max()));
    }
    Double rmse = metrics.get(Metric.RMSE.fieldName);
    if (withAll && rmse != null && model.labelKind() == LabelKind.REAL) {
      double deviation = Objects.requireNonNull(problem.constantMetrics().get(Metric.RMSE));
      metrics.put(Metric.R2.fieldName, 1 - Math.pow(rmse / deviation, 2));
    }
    return metrics;
  }
}
