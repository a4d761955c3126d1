package dev.triptych.ml;

import static dev.triptych.ml.Agreement.assertAgree;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.training.Phase;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.classification.LinearSVC;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.regression.GeneralizedLinearRegression;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.testing.SparkSessions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.apache.spark.SparkConf;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Wide linear models whose statistics exceed the driver's limit on results. */
@Tag("slow")
class ShardedFitIT {
  private static final String LIMIT = "spark.driver.maxResultSize";
  private static final int WIDTH = 70_000;
  private static final int NUM_ROWS = 600;

  /** The scheduler has read its limit already, so only the planner sees this one. */
  private static <T> T withSmallDriver(Supplier<T> action) {
    SparkConf conf = SparkSessions.local().sparkContext().conf();
    conf.set(LIMIT, "100k");
    try {
      return action.get();
    } finally {
      conf.remove(LIMIT);
    }
  }

  /**
   * Weighted rows with a constant, a large numeric column, some frequent features and, in each row,
   * so many that occur about once.
   */
  static Dataset<Row> rows(SparkSession spark, int numClasses, int numRare) {
    Random random = new Random(numClasses);
    List<Row> rows = new ArrayList<>();
    for (int i = 0; i < NUM_ROWS; i++) {
      TreeMap<Integer, Double> x = new TreeMap<>();
      random.ints(numRare, 0, WIDTH).forEach(j -> x.put(j, 1.0 + j % 3));
      int category = random.nextInt(6);
      double z = random.nextGaussian();
      x.putAll(Map.of(7, 0.3, WIDTH / 2, 50 + 4 * z, WIDTH - 1 - category, 2.0));
      int label =
          (int)
              Math.min(
                  numClasses - 1, Math.abs(0.8 * z + 0.3 * category + 0.5 * random.nextGaussian()));
      rows.add(
          RowFactory.create(
              (double) label,
              0.5 + random.nextDouble(),
              i % 4 == 0,
              Vectors.sparse(
                  WIDTH,
                  x.keySet().stream().mapToInt(j -> j).toArray(),
                  x.values().stream().mapToDouble(v -> v).toArray())));
    }
    return spark.createDataFrame(
        rows,
        new StructType()
            .add("label", "double")
            .add("weight", "double")
            .add("held", "boolean")
            .add("features", SQLDataTypes.VectorType()));
  }

  private static LogisticRegression logistic() {
    return new LogisticRegression().setRegParam(0.05).setMaxIter(8).setWeightCol("weight");
  }

  @ParameterizedTest
  @CsvSource({"2, 5, true, 0, 2", "3, 5, false, 0, 3", "2, 100, true, 0.5, 2"})
  void theIterationsAreThoseOfTheDriver(
      int numClasses, int numRare, boolean standardizes, double l1, int numWorkers) {

    Dataset<Row> rows = rows(SparkSessions.local(), numClasses, numRare);
    LogisticRegression estimator =
        logistic()
            .setStandardization(standardizes)
            .setElasticNetParam(l1)
            .setNumWorkers(numWorkers);
    LogisticRegressionModel expected = estimator.fit(rows);

    LogisticRegressionModel model = withSmallDriver(() -> estimator.fit(rows));

    assertThat(RunSummary.of(expected).plan()).doesNotContain("Sharding:");
    assertThat(RunSummary.of(model).plan()).contains("Sharding:", LIMIT);
    assertThat(model.coefficientMatrix().apply(0, 7)).isZero();
    assertAgree(model.coefficientMatrix(), expected.coefficientMatrix());
    assertThat(model.interceptVector().toArray())
        .containsExactly(expected.interceptVector().toArray(), within(1e-4));
    assertThat(model.summary().objectiveHistory())
        .containsExactly(expected.summary().objectiveHistory(), within(1e-8));
  }

  @Test
  void withoutAnInterceptTheOptimumIsTheSame() {
    Dataset<Row> rows = rows(SparkSessions.local(), 2, 5);
    LogisticRegression estimator =
        logistic().setFitIntercept(false).setTol(1e-14).setMaxIter(300).setNumWorkers(1);

    assertAgree(
        withSmallDriver(() -> estimator.fit(rows)).coefficients(),
        estimator.fit(rows).coefficients());
  }

  @Test
  void theWorkersValidateAndKeepTheBestWeights() {
    Dataset<Row> all = rows(SparkSessions.local(), 2, 5);
    LogisticRegression estimator =
        logistic()
            .setRegParam(0)
            .setStandardization(false)
            .setNumWorkers(3)
            .setMaxIter(30)
            .setValidationIndicatorCol("held");
    LogisticRegressionModel expected = estimator.fit(all);

    LogisticRegressionModel model = withSmallDriver(() -> estimator.fit(all));

    TrainingRun run = RunSummary.of(model).run();
    assertThat(RunSummary.of(model).plan()).contains("evaluated by the workers");
    assertThat(run.plan().phaseOf(run.trace().get(run.trace().size() - 1)))
        .isEqualTo(Phase.BEST_WEIGHTS);
    assertThat(run.settings().get("validation"))
        .isNotNull()
        .isEqualTo(RunSummary.of(expected).run().settings().get("validation"));
    assertAgree(model.coefficients(), expected.coefficients());
  }

  @Test
  void anInitialModelIsTheStart() {
    Dataset<Row> rows = rows(SparkSessions.local(), 2, 5);
    LogisticRegressionModel first = logistic().setMaxIter(3).fit(rows);

    LogisticRegressionModel model =
        withSmallDriver(() -> logistic().setMaxIter(0).setInitialModel(first).fit(rows));

    assertThat(RunSummary.of(model).plan()).contains("Sharding:");
    assertAgree(model.coefficients(), first.coefficients());
    assertAgree(model.intercept(), first.intercept());
  }

  @Test
  void theOtherLinearEstimatorsAgreeToo() {
    Dataset<Row> rows = rows(SparkSessions.local(), 2, 5);
    LinearSVC svc = new LinearSVC().setRegParam(0.1).setMaxIter(5);
    LinearRegression linear = new LinearRegression().setRegParam(0.1).setMaxIter(5);
    GeneralizedLinearRegression rates = new GeneralizedLinearRegression().setSyncAlgorithm("lbfgs");
    rates.setFamily("poisson").setRegParam(0.1).setMaxIter(5);
    for (Supplier<Vector> fit :
        List.<Supplier<Vector>>of(
            () -> svc.fit(rows).coefficients(),
            () -> linear.fit(rows).coefficients(),
            () -> rates.fit(rows).coefficients())) {
      assertAgree(withSmallDriver(fit), fit.get());
    }
    assertThat(
            withSmallDriver(
                () -> List.of(svc.explain(rows), linear.explain(rows), rates.explain(rows))))
        .allMatch(plan -> plan.contains("Sharding:"));
    assertAgree(
        withSmallDriver(() -> linear.fit(rows)).summary().meanSquaredError(),
        linear.fit(rows).summary().meanSquaredError());
  }

  @Test
  void otherFitsAreRefusedWithTheSettingThatTheyNeed() {
    Dataset<Row> rows = rows(SparkSessions.local(), 2, 100);
    for (LogisticRegression estimator :
        List.of(logistic().setMode("async"), logistic().setAggregation("tree"))) {
      assertThatThrownBy(() -> withSmallDriver(() -> estimator.fit(rows)))
          .hasMessageContaining("need " + LIMIT + " of about 3m");
    }
  }
}
