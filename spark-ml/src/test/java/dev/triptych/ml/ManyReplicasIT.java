package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.regression.LinearRegression;
import dev.triptych.testing.LoggedWarnings;
import dev.triptych.testing.Sampled;
import dev.triptych.testing.SparkSessions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.function.DoubleBinaryOperator;
import java.util.stream.IntStream;
import org.apache.spark.ml.linalg.SQLDataTypes;
import org.apache.spark.ml.linalg.Vectors;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.RowFactory;
import org.apache.spark.sql.types.StructType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The number of replicas does not change the model. */
@Tag("slow")
class ManyReplicasIT {
  /** One-hot fields, whose label is a function of a linear score and Gaussian noise. */
  private static Dataset<Row> fields(
      int numRows, int numFields, int size, DoubleBinaryOperator label) {
    Random random = new Random(1);
    double[] ones = new double[numFields];
    Arrays.fill(ones, 1);
    List<Row> rows = new ArrayList<>();
    for (int row = 0; row < numRows; row++) {
      int[] features =
          IntStream.range(0, numFields)
              .map(field -> field * size + (int) Math.pow(size, random.nextDouble()))
              .toArray();
      double score = Arrays.stream(features).mapToDouble(Math::sin).sum() / Math.sqrt(numFields);
      rows.add(
          RowFactory.create(
              label.applyAsDouble(score, random.nextGaussian()),
              Vectors.sparse(numFields * size, features, ones)));
    }
    return SparkSessions.local()
        .createDataFrame(
            rows,
            new StructType().add("label", "double").add("features", SQLDataTypes.VectorType()))
        .localCheckpoint();
  }

  private static Dataset<Row> rareFeatures() {
    return fields(6000, 6, 3000, (score, noise) -> 2 * score > noise ? 1 : 0);
  }

  private static LogisticRegression logistic() {
    return new LogisticRegression().setRegParam(3e-4).setStandardization(false).setSeed(1);
  }

  private static double objective(LogisticRegression logistic, Dataset<Row> rows) {
    return RunSummary.of(logistic.fit(rows)).run().finalObjective();
  }

  @ParameterizedTest
  @ValueSource(strings = {"async", "gossip"})
  void sixteenNeedAtMostTwiceThePassesOfOne(String mode) {
    Dataset<Row> rows = PairwiseClicks.rows(SparkSessions.local(), 20_000, 1);
    // With the default step size, even the plain mean solves this problem in time.
    double one =
        PairwiseClicks.testLoss(
            PairwiseClicks.machine("async")
                .setNumReplicas(1)
                .setStepSize(0.04)
                .setEpochs(2)
                .fit(rows),
            rows.sparkSession());
    double sixteen =
        PairwiseClicks.testLoss(
            PairwiseClicks.machine(mode)
                .setNumReplicas(16)
                .setStepSize(0.04)
                .setEpochs(4)
                .fit(rows),
            rows.sparkSession());

    assertThat(sixteen).isLessThan(one);
  }

  @ParameterizedTest
  @ValueSource(strings = {"async", "gossip"})
  @Sampled(2)
  void rareFeaturesReachTheOptimumWithoutRefinement(String mode) {
    Dataset<Row> rows = rareFeatures();

    assertThat(objective(logistic().setMode(mode).setNumReplicas(8).setEpochs(25), rows))
        .isLessThan(1.01 * objective(logistic(), rows));
  }

  @Test
  void aGapOfAFewPercentCausesAWarning() {
    Dataset<Row> rows = rareFeatures();
    try (LoggedWarnings warnings = new LoggedWarnings(ModeTraining.class)) {
      double reached = objective(logistic().setMode("gossip").setNumReplicas(4).setEpochs(4), rows);

      assertThat(reached / objective(logistic(), rows)).isBetween(1.01, 1.05);
      assertThat(warnings.lines())
          .singleElement()
          .asString()
          .contains("short of the optimum", "increase epochs");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"async", "gossip"})
  void aStepSizeThatIsTunedForWorkersSuitsReplicas(String mode) {
    Dataset<Row> rows = fields(8000, 5, 50, (score, noise) -> 0.003 * (score + 0.15 * noise));
    double workers = tuned(mode).setNumWorkers(2).fit(rows).evaluate(rows).r2();

    assertThat(workers).isGreaterThan(0.9);
    for (int count : new int[] {2, 8}) {
      assertThat(tuned(mode).setNumReplicas(count).fit(rows).evaluate(rows).r2())
          .as("%d replicas", count)
          .isCloseTo(workers, within(0.01));
    }
  }

  private static LinearRegression tuned(String mode) {
    return new LinearRegression()
        .setMode(mode)
        .setStepSize(3e-4)
        .setEpochs(10)
        .setStandardization(false)
        .setSeed(1);
  }
}
