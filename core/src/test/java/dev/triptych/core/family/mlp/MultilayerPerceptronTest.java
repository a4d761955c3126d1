package dev.triptych.core.family.mlp;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.RandomBlocks;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Objective;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MultilayerPerceptronTest {
  private static final int ROWS = 300;

  @Test
  void manyRowsAreTheSumOfThemOneByOne() {
    manyRowsAreTheSumOfThemOneByOne(new MultilayerPerceptron(8, 5, 4, 3));
  }

  @Test
  void manyRowsOfAWideLayerAreTheSumOfThemOneByOne() {
    manyRowsAreTheSumOfThemOneByOne(new MultilayerPerceptron(8, 45, 3));
  }

  private static void manyRowsAreTheSumOfThemOneByOne(MultilayerPerceptron model) {
    SplittableRandom random = new SplittableRandom(3);
    ExampleBlock sparse = RandomBlocks.sparse(random, ROWS, 8);
    double[] labels = new double[ROWS];
    for (int r = 0; r < ROWS; r++) {
      labels[r] = random.nextInt(3);
    }
    double[] weights = model.initialWeights(1).toArray(model.numParameters());
    for (ExampleBlock block :
        new ExampleBlock[] {
          sparse.withLabels(labels), RandomBlocks.densified(sparse).withLabels(labels)
        }) {
      double[] together = new double[weights.length];
      double lossSum = model.addLossGradient(block, weights, 1, together);
      double[] oneByOne = new double[weights.length];
      for (int r = 0; r < ROWS; r++) {
        model.addGradient(block, new int[] {r}, 0, 1, weights, 1, oneByOne);
      }
      assertThat(together).containsExactly(oneByOne, within(1e-10));
      assertThat(lossSum).isCloseTo(model.lossSum(block, weights), within(1e-10));

      double[] rounded = new double[weights.length];
      new Objective(model, 0)
          .withSinglePrecision(true)
          .addLossGradient(block, IntStream.range(0, ROWS).toArray(), 0, ROWS, weights, 1, rounded);
      assertThat(rounded).containsExactly(together, within(1e-4)).isNotEqualTo(together);
    }
  }

  @Test
  void weightsOfALayerStartWithinGlorotsBoundsAndBiasesAtZero() {
    MultilayerPerceptron model = new MultilayerPerceptron(100, 20, 10);
    double[] start = model.initialWeights(7).toArray(model.numParameters());
    double squares = 0;
    for (int j = 0; j < model.numParameters(); j++) {
      double bound = j < 2000 ? 4 * Math.sqrt(6.0 / 120) : j < 2200 ? Math.sqrt(6.0 / 30) : 0;
      assertThat(Math.abs(start[j])).isLessThanOrEqualTo(bound);
      squares += j < 2000 ? start[j] * start[j] / (bound * bound) : 0;
    }
    // The mean square of a uniform draw from [-1, 1) is 1/3.
    assertThat(squares / 2000).isCloseTo(1.0 / 3, within(0.03));
  }

  @Test
  void layersThatMakeNoNetworkAreRefused() {
    assertThatThrownBy(() -> new MultilayerPerceptron(4, 3)).hasMessageContaining("hidden layer");
    assertThatThrownBy(() -> new MultilayerPerceptron(4, 0, 3)).hasMessageContaining("0 units");
    assertThatThrownBy(() -> new MultilayerPerceptron(4, 2, 1)).hasMessageContaining("2 classes");
    assertThatThrownBy(() -> new MultilayerPerceptron(1 << 20, 1 << 12, 2))
        .hasMessageContaining("larger than an array");
  }

  /**
   * Single rows go through BLAS instead. The second network reuses the scratch space of the first.
   */
  @Test
  void narrowLayersHaveTheSlopeOfTheLoss() {
    Random random = new Random(8);
    ExampleBlock block =
        ExampleBlock.dense(
            2,
            IntStream.range(0, 300).mapToDouble(i -> i % 3).toArray(),
            random.doubles(600, -1, 1).toArray());
    for (int[] layers : new int[][] {{2, 64, 3}, {2, 37, 5, 33, 3}}) {
      MultilayerPerceptron model = new MultilayerPerceptron(layers);
      double[] weights = random.doubles(model.numParameters(), -1, 1).toArray();
      double[] gradient = new double[weights.length];
      double loss = model.addLossGradient(block, weights, 1, gradient);
      assertThat(loss)
          .isCloseTo(
              IntStream.range(0, 300)
                  .mapToDouble(row -> model.lossSum(block.pick(new int[] {row}), weights))
                  .sum(),
              within(1e-9));
      double[] scores = new double[300];
      assertThat(model.lossSumWithScores(block, weights, scores)).isEqualTo(loss);
      assertThat(scores)
          .containsExactly(
              IntStream.range(0, 300)
                  .mapToDouble(row -> model.score(block, row, weights))
                  .toArray());
      for (int j = 0; j < weights.length; j += 7) {
        double[] moved = weights.clone();
        moved[j] += 1e-4;
        double above = model.lossSum(block, moved);
        moved[j] -= 2e-4;
        assertThat(gradient[j])
            .isCloseTo((above - model.lossSum(block, moved)) / 2e-4, within(1e-5));
      }
    }
  }
}
