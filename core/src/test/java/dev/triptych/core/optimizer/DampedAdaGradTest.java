package dev.triptych.core.optimizer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import dev.triptych.core.optimizer.Optimizer.Derivatives;
import dev.triptych.core.optimizer.Optimizer.Slice;
import org.junit.jupiter.api.Test;

class DampedAdaGradTest {
  private static final int ROWS = 1_000_000;
  private static final int BATCH = 1000;

  private static Optimizer optimizer(double lambda) {
    return new DampedAdaGrad(new AveragedAdaGrad(1), lambda, (double) ROWS / BATCH, BATCH);
  }

  @Test
  void aFeatureOfOneRowMovesAboutToItsOptimum() {
    double lambda = 1e-3;
    double[] weight = {0};
    optimizer(lambda)
        .apply(
            new Slice(weight, new double[1], new double[1]),
            Derivatives.ofAll(new double[] {-0.5 / BATCH}),
            0.1,
            ROWS / BATCH);
    assertThat(weight[0]).isCloseTo(0.5 / (lambda * ROWS), withinPercentage(30));
  }

  @Test
  void aHugePenaltyDoesNotFreezeTheIntercept() {
    Optimizer optimizer = optimizer(100);
    OptimizerState state = optimizer.newState(1);
    double[] intercept = {0};
    for (int t = 0; t < ROWS / BATCH; t++) {
      optimizer.apply(
          intercept, new double[] {1 / (1 + Math.exp(-intercept[0])) - 0.9}, 0.1, state);
    }
    assertThat(intercept[0]).isCloseTo(Math.log(9), withinPercentage(2));
  }
}
