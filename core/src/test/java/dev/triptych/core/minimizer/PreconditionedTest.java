package dev.triptych.core.minimizer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.linear.Softmax;
import dev.triptych.core.minimizer.Lbfgs.Evaluation;
import dev.triptych.core.minimizer.Lbfgs.Minimum;
import dev.triptych.core.minimizer.Lbfgs.Watcher;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class PreconditionedTest {
  private static final int NUM_ROWS = 4000;
  private static final int NUM_CLASSES = 9;
  private static final int NUM_FEATURES = 20;
  private static final double LAMBDA = 0.1;

  @Test
  void classWeightsSavePassesWhenClassesAreRare() {
    SplittableRandom random = new SplittableRandom(1);
    BlockBuilder builder = new BlockBuilder(NUM_FEATURES);
    double[] counts = new double[NUM_CLASSES];
    for (int row = 0; row < NUM_ROWS; row++) {
      int label = Math.min(Integer.numberOfTrailingZeros(random.nextInt()), NUM_CLASSES - 1);
      double[] x = random.doubles(NUM_FEATURES, 0, 3).toArray();
      x[label] += 1;
      builder.addDense(label, x);
      counts[label]++;
    }
    ExampleBlock rows = builder.build();
    FeatureStatistics features = new FeatureStatistics(NUM_FEATURES);
    features.add(rows);
    Preconditioned plain = new Preconditioned(features, NUM_CLASSES, 0.5, j -> LAMBDA, true, 0);

    Minimum slow = minimize(rows, plain);
    Minimum fast = minimize(rows, plain.withClassWeights(counts));

    assertThat(fast.value()).isCloseTo(slow.value(), within(1e-7));
    assertThat(fast.evaluations()).isLessThan(slow.evaluations() * 2 / 3);
  }

  private static Minimum minimize(ExampleBlock rows, Coordinates coordinates) {
    Softmax model = new Softmax(NUM_CLASSES, NUM_FEATURES, true);
    Evaluation objective =
        (weights, gradient) -> {
          Arrays.fill(gradient, 0);
          double value = model.addLossGradient(rows, weights, 1.0 / NUM_ROWS, gradient) / NUM_ROWS;
          for (int j = 0; j < model.numPenalized(); j++) {
            value += LAMBDA / 2 * weights[j] * weights[j];
            gradient[j] += LAMBDA * weights[j];
          }
          return value;
        };
    return new Lbfgs(5, coordinates.firstStep(), null)
        .minimize(
            coordinates.of(objective),
            new double[model.numParameters()],
            new StopRule(500, 1e-9, true),
            Watcher.NOBODY);
  }
}
