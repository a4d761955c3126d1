package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.training.TrainingRun;
import dev.triptych.ml.SeededTable.Labels;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.testing.LoggedWarnings;
import dev.triptych.testing.SparkSessions;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vector;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Hard inputs reach the optimum, and runs that stop short of it say so. */
@Tag("slow")
class HardProblemsIT {
  private static LogisticRegression logistic(String mode) {
    return new LogisticRegression().setMode(mode).setConsistency("bsp").setNumWorkers(2);
  }

  private static TrainingRun run(LogisticRegression estimator, Dataset<Row> rows) {
    return RunSummary.of(estimator.fit(rows).summary()).run();
  }

  @ParameterizedTest
  @ValueSource(strings = {"async", "gossip"})
  void anL1PenaltyGivesExactZerosWithoutRefinement(String mode) {
    SeededTable table = new SeededTable(Labels.TWO_CLASSES, 600, 30, 1);
    table.changeFeature(0, 5, 403);
    LogisticRegressionModel model =
        logistic(mode).setRegParam(0.06).setElasticNetParam(1).setEpochs(10).fit(table.frame());

    assertThat(model.coefficients().toSparse().indices()).containsExactly(0, 1, 2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"async", "gossip"})
  void heavyTailedWeightsReachTheOptimumWithoutRefinement(String mode) {
    SeededTable table = new SeededTable(Labels.TWO_CLASSES, 1000, 5, 2);
    Random random = new Random(2);
    Arrays.setAll(table.weights, r -> Math.exp(3 * random.nextGaussian()));
    Dataset<Row> rows = table.frame();
    double optimum = run(logistic("sync").setWeightCol("weight"), rows).finalObjective();

    assertThat(run(logistic(mode).setWeightCol("weight").setEpochs(5), rows).finalObjective())
        .isCloseTo(optimum, withinPercentage(1));
  }

  @ParameterizedTest
  @CsvSource({"1e9,0", "1e-9,0", "1e9,1"})
  void lbfgsOnUnconditionedDataIgnoresTheLabelUnit(double unit, double l1Share) {
    SeededTable table = new SeededTable(Labels.NUMBERS, 200, 3, 3);
    LinearRegression estimator =
        new LinearRegression().setSolver("l-bfgs").setElasticNetParam(l1Share);
    double expected = estimator.setRegParam(0.1).fit(table.frame()).coefficients().apply(0);
    Arrays.setAll(table.labels, r -> unit * table.labels[r]);

    assertThat(estimator.setRegParam(0.1 * unit).fit(table.frame()).coefficients().apply(0) / unit)
        .isCloseTo(expected, withinPercentage(0.01));
  }

  @Test
  void onlyRunsThatStopFarFromAStationaryPointWarn() {
    SeededTable table = new SeededTable(Labels.TWO_CLASSES, 300, 3, 4);
    table.changeFeature(0, 5, 403);
    Dataset<Row> rows = table.frame();
    try (LoggedWarnings warnings = new LoggedWarnings(ModeTraining.class)) {
      assertThat(run(logistic("gossip"), rows).settings()).containsKey("refinement");
      assertThat(run(logistic("gossip").setEpochs(5), rows).settings())
          .doesNotContainKey("refinement");
      logistic("sync").setMaxIter(4).fit(rows);
      assertThat(warnings.lines()).isEmpty();

      logistic("sync").setMaxIter(0).fit(rows);
      logistic("gossip").setOptimizer("adagrad").setStepSize(0.01).fit(rows);
      assertThat(warnings.lines()).hasSize(2);
      assertThat(warnings.lines().get(0))
          .contains("far from a stationary point", "increase maxIter");
      assertThat(warnings.lines().get(1)).contains("increase epochs", "optimizer and stepSize");
    }
  }

  @Test
  void wideDataMayHaveADenseAndASparsePartition() {
    double[] ones = new double[70_000];
    Arrays.fill(ones, 1);
    Vector dense = Vectors.dense(ones);
    Vector sparse = Vectors.sparse(ones.length, new int[] {0}, new double[] {2});
    Dataset<Row> rows =
        SparkSessions.local()
            .createDataFrame(
                SparkSessions.localContext()
                    .parallelize(
                        List.of(RowFactory.create(1.0, dense), RowFactory.create(0.0, sparse)), 2),
                StructType.fromDDL("label DOUBLE").add("features", SQLDataTypes.VectorType()));
    LogisticRegressionModel model = logistic("sync").setMaxIter(3).fit(rows);

    assertThat(List.of(model.predict(dense), model.predict(sparse))).containsExactly(1.0, 0.0);
  }

  @Test
  void aMillionWorkersAreRefused() {
    assertThat(logistic("sync").setNumWorkers(10_000).getNumWorkers()).isEqualTo(10_000);
    assertThatThrownBy(() -> logistic("sync").setNumWorkers(1_000_000))
        .hasMessageContaining("numWorkers");
  }
}
