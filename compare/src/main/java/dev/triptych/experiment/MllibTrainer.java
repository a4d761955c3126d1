package dev.triptych.experiment;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.Snapshot;
import dev.triptych.core.training.StopReason;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.ProgressListener;
import dev.triptych.spark.Versions;
import dev.triptych.spark.cluster.WatchedJob;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.ml.Estimator;
import org.apache.spark.ml.classification.LinearSVC;
import org.apache.spark.ml.classification.LinearSVCModel;
import org.apache.spark.ml.classification.LogisticRegression;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.regression.LinearRegression;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.apache.spark.storage.StorageLevel;

/**
 * Trains MLlib's own estimator on the same objective: LogisticRegression, LinearRegression (both
 * L-BFGS) or LinearSVC (OWL-QN), without standardisation, at MLlib's default stop rule. MLlib tells
 * the objective after every iteration but not when, so the seconds of its trace points are spread
 * evenly over the time of the whole fit.
 */
final class MllibTrainer {
  private static final int WARM_UP_ITERATIONS = 2;
  private static final int DEFAULT_ITERATIONS = 100;

  private MllibTrainer() {}

  /** Whether MLlib has an estimator with this objective. */
  static boolean canTrain(String problem, boolean l1) {
    return List.of("logistic", "linear").contains(problem) || (problem.equals("hinge") && !l1);
  }

  static TrainingRun train(
      Objective objective, TrainingData data, long seed, ProgressListener progress) {
    LinearModel model = (LinearModel) objective.model();
    Dataset<Row> rows =
        MllibRows.of(data.blocks(), model.labelKind() == LabelKind.BINARY)
            .persist(StorageLevel.MEMORY_AND_DISK());
    try {
      rows.count();
      progress.progressed(0, 1);
      // Two iterations that nobody measures, as the other modes are warmed up.
      fit(objective, model, rows, WARM_UP_ITERATIONS);
      long start = System.nanoTime();
      Fit fit =
          WatchedJob.run(
              JavaSparkContext.fromSparkContext(data.blocks().context()),
              "MLlib fit",
              () -> fit(objective, model, rows, DEFAULT_ITERATIONS));
      double seconds = (System.nanoTime() - start) / 1e9;
      progress.progressed(1, 1);
      return result(objective, data, seed, model, fit, seconds);
    } finally {
      rows.unpersist();
    }
  }

  private record Fit(String algorithm, Vector coefficients, double intercept, double[] history) {}

  private static Fit fit(
      Objective objective, LinearModel model, Dataset<Row> rows, int maxIterations) {
    Estimator<?> estimator =
        switch (model.loss().name()) {
          case "logistic" -> new LogisticRegression();
          case "linear" -> new LinearRegression().setSolver("l-bfgs");
          case "hinge" -> new LinearSVC();
          default ->
              throw new InvalidInputException(
                  "--modes mllib: MLlib has no estimator for the problem " + model.loss().name());
        };
    double l1 = objective.regularizer().l1();
    // MLlib divides the labels, and with them the L2 penalty, by their standard deviation.
    double l2 =
        objective.regularizer().l2()
            * (estimator instanceof LinearRegression ? labelDeviation(rows) : 1);
    estimator
        .set("regParam", l1 + l2)
        .set("standardization", false)
        .set("maxIter", maxIterations)
        .set("fitIntercept", model.hasIntercepts())
        .set("weightCol", MllibRows.WEIGHT);
    if (l1 > 0) {
      estimator.set("elasticNetParam", l1 / (l1 + l2));
    }
    String name = estimator.getClass().getSimpleName();
    Object fitted = estimator.fit(rows);
    if (fitted instanceof LogisticRegressionModel each) {
      return new Fit(
          name, each.coefficients(), each.intercept(), each.summary().objectiveHistory());
    } else if (fitted instanceof LinearSVCModel each) {
      return new Fit(
          name, each.coefficients(), each.intercept(), each.summary().objectiveHistory());
    }
    LinearRegressionModel linear = (LinearRegressionModel) fitted;
    return new Fit(name, linear.coefficients(), linear.intercept(), new double[0]);
  }

  private static double labelDeviation(Dataset<Row> rows) {
    Row deviation = rows.agg(functions.stddev("label")).first();
    if (deviation.isNullAt(0) || !(deviation.getDouble(0) > 0)) {
      throw new InvalidInputException("--modes mllib: all labels are equal");
    }
    return deviation.getDouble(0);
  }

  private static TrainingRun result(
      Objective objective,
      TrainingData data,
      long seed,
      LinearModel model,
      Fit fit,
      double seconds) {
    double[] weights = Arrays.copyOf(fit.coefficients().toArray(), model.numParameters());
    Arrays.fill(weights, model.numFeatures(), weights.length, fit.intercept());
    int iterations = Math.max(1, fit.history().length - 1);
    List<TracePoint> ends =
        SnapshotEvaluator.trace(
            objective,
            data,
            List.of(
                new Snapshot(new Progress(0, 0, 0, 0), new double[weights.length]),
                new Snapshot(new Progress(iterations, seconds, iterations, 0), weights)));
    List<TracePoint> trace = new ArrayList<>();
    trace.add(ends.get(0));
    for (int i = 1; i < iterations; i++) {
      trace.add(
          new TracePoint(new Progress(i, seconds * i / iterations, i, 0), fit.history()[i], null));
    }
    trace.add(ends.get(1));
    Map<String, String> words = new LinkedHashMap<>();
    words.put("estimator", fit.algorithm());
    words.put("standardization", "false");
    words.put("seconds between iterations", "interpolated");
    return new TrainingRun(
        new TrainingRun.Description(
            "mllib", fit.algorithm(), words, seed, Versions.here(data.blocks().context())),
        StopReason.COMPLETED,
        null,
        weights,
        trace,
        new TrainingRun.Totals(seconds, iterations, 0, 0, null, Map.of()),
        new TrainingRun.Participants(List.of(), null, List.of()));
  }
}
