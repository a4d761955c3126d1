package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.metrics.Validation;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.TracePoint;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.evaluation.MulticlassClassificationEvaluator;
import org.apache.spark.ml.param.ParamMap;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Three rows for each weight, so that the optimum of an unpenalized linear model overfits. */
@Tag("slow")
class ValidationIT {
  private static final Dataset<Row> DATA =
      Clicks.of(1600, 200, 1, (user, item) -> 1.5 * (Math.sin(user) + Math.cos(item)));

  @TempDir Path folder;

  private static LogisticRegression estimator(String way) {
    LogisticRegression estimator =
        new LogisticRegression()
            .setValidationIndicatorCol("held")
            .setNumWorkers(2)
            .setSeed(1)
            .setTol(0);
    return switch (way) {
      case "tree", "all-reduce" -> estimator.setAggregation(way).setMaxIter(50);
      case "model" -> estimator.setSyncParallelism(way).setMaxIter(50);
      case "reduce-scatter" ->
          estimator.setSyncAlgorithm("sgd").setAggregation(way).setStepSize(0.5).setEpochs(50);
      default -> estimator.setMode(way).setConsistency("bsp").setBatchSize(50).setStepSize(0.05);
    };
  }

  private static TrainingRun run(LogisticRegressionModel model) {
    return RunSummary.of(model.summary()).run();
  }

  private static double[] losses(TrainingRun run) {
    return run.trace().stream()
        .map(TracePoint::validation)
        .filter(Objects::nonNull)
        .mapToDouble(Validation::loss)
        .toArray();
  }

  @ParameterizedTest
  @ValueSource(strings = {"tree", "all-reduce", "reduce-scatter", "model", "async", "gossip"})
  void theModelHasTheBestValidatedWeights(String way) {
    LogisticRegressionModel model = estimator(way).setRefinement(false).fit(DATA);
    TrainingRun run = run(model);
    TracePoint last = run.trace().get(run.trace().size() - 1);
    double[] losses = losses(run);

    assertThat(Clicks.logLoss(model, DATA.where("held")))
        .isCloseTo(Arrays.stream(losses).min().orElseThrow(), within(1e-9))
        .isCloseTo(last.validation().loss(), within(1e-9))
        .isLessThan(losses[losses.length - 2] - 0.005);
    assertThat(Clicks.logLoss(model, DATA.where("NOT held")))
        .isCloseTo(last.objective(), within(1e-9));
    assertThat(last.epochs()).isLessThan(25);
    assertThat(run.plan().phaseOf(last)).isEqualTo(Phase.BEST_WEIGHTS);
  }

  @Test
  void aRefinementThatOverfitsIsDiscarded() {
    LogisticRegressionModel model = estimator("gossip").fit(DATA);
    Dataset<Row> trace = RunSummary.of(model.summary()).trace();
    Map<String, Double> lowest = new HashMap<>();
    trace
        .where("validationLoss IS NOT NULL")
        .collectAsList()
        .forEach(
            row ->
                lowest.merge(row.getAs("phase"), row.<Double>getAs("validationLoss"), Math::min));

    assertThat(lowest.get("refinement")).isGreaterThan(lowest.get("main") + 0.005);
    assertThat(Clicks.logLoss(model, DATA.where("held")))
        .isCloseTo(lowest.get("main"), within(0.002));
    assertThat(((Row[]) trace.tail(1))[0].<Double>getAs("validationMetric"))
        .isCloseTo(model.evaluate(DATA.where("held")).asBinary().areaUnderROC(), within(0.002));
    assertThat(model.summary().predictions().count()).isEqualTo(1200);
  }

  @Test
  void aRefinementThatHelpsIsKept() {
    TrainingRun run =
        run(
            estimator("async")
                .setStepSize(0.001)
                .setEpochs(2)
                .setRefinement(true)
                .setRegParam(0.1)
                .fit(DATA));
    double[] losses = losses(run);

    assertThat(losses[losses.length - 1]).isLessThan(losses[1] - 0.02);
  }

  @Test
  void aFractionHoldsOutRowsOfEveryClassAndLeavesNoCache() {
    int numCaches = SparkSessions.local().sparkContext().getPersistentRDDs().size();
    Dataset<Row> sorted = DATA.sortWithinPartitions("label");
    LogisticRegressionModel model =
        new LogisticRegression().setValidationFraction(0.25).fit(sorted);
    TracePoint last = run(model).trace().get(run(model).trace().size() - 1);

    assertThat(RunSummary.of(model.summary()).plan())
        .contains("1,200 rows", "Validation:  400 held-out rows");
    assertThat(0.75 * last.objective() + 0.25 * last.validation().loss())
        .as("each row is on exactly one side")
        .isCloseTo(Clicks.logLoss(model, DATA), within(1e-9));
    assertThat(last.validation().metric()).isBetween(0.6, 0.9);
    assertThat(SparkSessions.local().sparkContext().getPersistentRDDs().size())
        .isLessThanOrEqualTo(numCaches);
  }

  @Test
  void validationRowsTakeNoPartInAFitByMllib() {
    Dataset<Row> rows =
        Frames.numbers(100, 1, 1)
            .selectExpr("features", "label", "if(weight > 2, true, null) AS held");

    assertThat(
            new LinearRegression()
                .setValidationIndicatorCol("held")
                .fit(rows)
                .coefficients()
                .toArray())
        .containsExactly(
            new LinearRegression().fit(rows.where("held IS NULL")).coefficients().toArray(),
            within(1e-9));
  }

  @Test
  void aRegressionIsValidatedInTheUnitOfItsLabel() {
    Dataset<Row> rows =
        Frames.numbers(400, 1, 1)
            .selectExpr("features", "1e4 * label AS label", "weight > 1.8 AS held");
    LinearRegressionModel model =
        new LinearRegression().setMode("gossip").setValidationIndicatorCol("held").fit(rows);
    TrainingRun run = RunSummary.of(model.summary()).run();
    Validation result = run.trace().get(run.trace().size() - 1).validation();
    double rmse = model.evaluate(rows.where("held")).rootMeanSquaredError();

    assertThat(result.metric()).isCloseTo(rmse, within(1e-6 * rmse));
    assertThat(result.loss()).isCloseTo(rmse * rmse / 2, within(1e-6 * rmse * rmse));
    assertThat(run.settings().get("validation")).startsWith("rmse %.0f (constant ".formatted(rmse));
  }

  @Test
  void featuresThatOnlyValidationRowsHaveCountAsZero() {
    Dataset<Row> wide = Clicks.of(400, 40_000, 1, (user, item) -> 1);
    LogisticRegressionModel model = estimator("all-reduce").setMaxIter(3).fit(wide);

    assertThat(Arrays.stream(losses(run(model))).min().orElseThrow())
        .isCloseTo(Clicks.logLoss(model, wide.where("held")), within(1e-9));
  }

  @ParameterizedTest
  @ValueSource(strings = {"all-reduce", "tree", "gossip", "async"})
  @Sampled({1, 2, 4})
  void aResumedFitReturnsTheBestWeightsOfBeforeItsCheckpoint(String way) {
    LogisticRegression estimator = estimator(way).setRefinement(false);
    if (way.equals("async")) { // Its driver looks every 100 ms, and would miss short epochs.
      estimator.setBatchSize(1).setStepSize(0.03);
    }
    LogisticRegressionModel whole =
        estimator
            .copy(ParamMap.empty())
            .setCheckpointDir(folder.toString())
            .setCheckpointSeconds(1e-9)
            .fit(DATA);

    LogisticRegressionModel resumed = estimator.setResumeFrom(folder.toString()).fit(DATA);

    assertThat(run(resumed).settings()).containsEntry("resumed", "yes");
    assertThat(resumed.coefficients()).isEqualTo(whole.coefficients());
  }

  @Test
  @Tag("extended")
  void manyValidationRowsStayInSpark() {
    Dataset<Row> rows =
        SparkSessions.local()
            .range(0, 200_000, 1, 4)
            .selectExpr(
                "transform(sequence(1, 100), j -> double(hash(id, j)) / 2e9) AS x",
                "id % 2 = 0 AS held")
            .select(
                functions.expr("double(x[0] + x[1] + x[2] > 0)").as("label"),
                org.apache.spark.ml.functions.array_to_vector(functions.col("x")).as("features"),
                functions.col("held"));
    LogisticRegressionModel model =
        new LogisticRegression().setValidationIndicatorCol("held").setMaxIter(4).fit(rows);

    assertThat(RunSummary.of(model.summary()).plan())
        .contains("100,000 given rows, evaluated in Spark jobs", "Aggregation: tree");
    assertThat(Arrays.stream(losses(run(model))).min().orElseThrow())
        .isCloseTo(
            new MulticlassClassificationEvaluator()
                .setMetricName("logLoss")
                .evaluate(model.transform(rows.where("held"))),
            within(1e-6));
  }

  @Test
  void badValidationParamsAreRefused() {
    LogisticRegression estimator = new LogisticRegression().setValidationIndicatorCol("held");

    assertThatThrownBy(() -> estimator.fit(DATA.withColumn("held", functions.lit(1))))
        .hasMessage(
            "validationIndicatorCol: expected a boolean column, but held is of type int; cast it");
    assertThatThrownBy(() -> estimator.fit(DATA.withColumn("held", functions.lit(false))))
        .hasMessageStartingWith("validationIndicatorCol: expected some rows in which held is true");
    assertThatThrownBy(
            () -> estimator.fit(DATA.withColumn("label", functions.expr("if(held, 2, label)"))))
        .hasMessageStartingWith("column label: ");
    assertThatThrownBy(() -> estimator.setValidationFraction(0.1).fit(DATA))
        .hasMessage("validationIndicatorCol: expected either it or validationFraction, got both");
    assertThatThrownBy(() -> new LogisticRegression().setValidationFraction(1e-6).fit(DATA))
        .hasMessageStartingWith("validationFraction 1.0E-6: expected rows on both sides");
  }
}
