package dev.triptych.ml;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.InvalidInputException;
import dev.triptych.ml.classification.LogisticRegression;
import dev.triptych.ml.regression.LinearRegression;
import org.apache.spark.ml.classification.LogisticRegressionModel;
import org.apache.spark.ml.regression.LinearRegressionModel;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class ModesIT {
  private static final Dataset<Row> DATA = Frames.halves(600, 7);

  /** With consistency bsp nothing depends on who is first. */
  @Test
  void everyModeComesNearTheOptimum() {
    LogisticRegression estimator = new LogisticRegression().setRegParam(0.01);
    double best = last(estimator.fit(DATA).summary().objectiveHistory());
    assertThat(best).as("the objective, beside ln 2 without features").isLessThan(0.4);
    estimator
        .setSyncAlgorithm("sgd")
        .setConsistency("bsp")
        .setNumWorkers(2)
        .setBatchSize(16)
        .setEpochs(4);
    for (String mode : new String[] {"sync", "async", "gossip"}) {
      LogisticRegressionModel model = estimator.setMode(mode).fit(DATA);
      assertThat(last(model.summary().objectiveHistory()))
          .as(mode)
          .isCloseTo(best, within(0.02 * best));
      RunSummary summary = RunSummary.of(model.summary());
      assertThat(summary.run().description().mode()).isEqualTo(mode);
      Dataset<Row> trace = summary.trace();
      assertThat(trace.columns())
          .containsExactly(
              "seconds",
              "epochs",
              "updates",
              "objective",
              "bytes",
              "consensusDistance",
              "maxStaleness",
              "phase",
              "validationLoss",
              "validationMetric");
      assertThat(trace.count()).isEqualTo(summary.run().trace().size()).isGreaterThan(4);
      assertThat(trace.filter("consensusDistance is null").count() == 0)
          .isEqualTo(mode.equals("gossip"));
    }
  }

  @Tag("slow")
  @Test
  void aWarmStartNeedsFewerIterations() {
    LogisticRegression estimator = new LogisticRegression().setRegParam(0.01).setTol(1e-9);
    LogisticRegressionModel cold = estimator.fit(DATA);
    LogisticRegressionModel warm = estimator.setInitialModel(cold).fit(DATA);
    assertThat(cold.summary().totalIterations()).isGreaterThan(4);
    assertThat(warm.summary().totalIterations()).isLessThan(3);
    assertThat(warm.summary().objectiveHistory()[0])
        .isCloseTo(last(cold.summary().objectiveHistory()), within(1e-9));

    Dataset<Row> numbers = Frames.numbers(300, 1, 3);
    LinearRegressionModel start = new LinearRegression().fit(numbers);
    for (String mode : new String[] {"async", "gossip"}) {
      double[] history =
          new LinearRegression()
              .setMode(mode)
              .setEpochs(1)
              .setInitialModel(start)
              .fit(numbers)
              .summary()
              .objectiveHistory();
      assertThat(history[0])
          .as(mode)
          .isCloseTo(start.summary().meanSquaredError() / 2, within(1e-6));
    }
  }

  @Test
  void aSummaryWithoutARunSaysWhy() {
    Object summary = new LinearRegression().fit(Frames.numbers(30, 1, 3)).summary();
    assertThatThrownBy(() -> RunSummary.of(summary))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("or solved directly");
  }

  @Test
  void anSspRunWithoutItsBoundIsRefused() {
    assertThatThrownBy(
            () -> new LogisticRegression().setMode("async").setConsistency("ssp").fit(DATA))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("staleness: consistency ssp needs a bound");
  }

  @Test
  void ftrlIsRefusedForGossip() {
    assertThatThrownBy(
            () -> new LogisticRegression().setMode("gossip").setOptimizer("ftrl").fit(DATA))
        .isInstanceOf(InvalidInputException.class)
        .hasMessageContaining("gossip averages weights");
  }

  private static double last(double[] history) {
    return history[history.length - 1];
  }
}
