package dev.triptych.core.plan;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

class StepSizeProbeTest {
  private static final int FEATURES = 10;

  /** Wherever it starts it comes to within a factor of 2, the length of its own step. */
  @Test
  void theFirstGuessDoesNotMatter() {
    Objective objective = new Objective(new LinearModel(new LogisticLoss(), FEATURES, true), 1e-4);
    ExampleBlock rows = rows(1, 0);
    double found = found(objective, rows, 0.1);

    for (double first : new double[] {1e-4, 1, 1e3}) {
      assertThat(found(objective, rows, first) / found).as("first %s", first).isBetween(0.49, 2.01);
    }
  }

  /** A line through labels a thousand times as large needs steps a thousand times as long. */
  @Test
  void theStepSizeGrowsWithTheLabels() {
    Objective objective = new Objective(new LinearModel(new SquaredLoss(), FEATURES, false), 0);
    double small = found(objective, rows(1, 0.1), 0.1);
    double large = found(objective, rows(1000, 0.1), 0.1);

    assertThat(large / small).isBetween(500.0, 2000.0);
  }

  private static double found(Objective objective, ExampleBlock rows, double first) {
    return StepSizeProbe.find(objective, rows, first, 1, Double.NEGATIVE_INFINITY);
  }

  /** Labels are those of a line, times a factor; without noise only their signs. */
  private static ExampleBlock rows(double factor, double noise) {
    SplittableRandom random = new SplittableRandom(7);
    BlockBuilder rows = new BlockBuilder(FEATURES);
    for (int i = 0; i < 1000; i++) {
      double[] x = random.doubles(FEATURES, -1, 1).toArray();
      double y = x[0] - 2 * x[1] + 0.5 * x[2];
      rows.addDense(noise == 0 ? Math.signum(y) : factor * (y + noise * random.nextDouble()), x);
    }
    return rows.build();
  }
}
