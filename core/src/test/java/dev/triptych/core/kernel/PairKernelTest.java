package dev.triptych.core.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class PairKernelTest {
  @ParameterizedTest
  @ValueSource(ints = {1, 8, 21, 100})
  void takesAGradientStepOnTheLogisticLoss(int width) {
    int stride = PairKernel.stride(width);
    float[] stepSizes = {0.01f, 0.02f, 0.03f, 0.04f, 0.05f, 0.06f};
    float[] vectors = new float[stepSizes.length * stride];
    Random random = new Random(width);
    for (int j = 0; j < vectors.length; j++) {
      vectors[j] = j % stride < width ? (float) (0.4 * random.nextGaussian()) : 0;
    }
    // Row 0 is the input and row 1 its true output. Row 3 is drawn twice, and row 5 never.
    int[] negatives = {2, 3, 1, 3, 4};
    float[] expected = vectors.clone();
    for (int row : new int[] {1, 2, 3, 3, 4}) {
      double score = 0;
      for (int p = 0; p < width; p++) {
        score += vectors[p] * vectors[row * stride + p];
      }
      double error = (row == 1 ? 1 : 0) - 1 / (1 + Math.exp(-score));
      for (int p = 0; p < width; p++) {
        expected[p] += (float) (stepSizes[0] * error * vectors[row * stride + p]);
        expected[row * stride + p] += (float) (stepSizes[row] * error * vectors[p]);
      }
    }

    PairKernel kernel = new PairKernel(vectors, stepSizes, width);
    for (int k = 0; k < negatives.length; k++) {
      kernel.setNegative(k, negatives[k]);
    }
    kernel.step(0, 1);

    assertThat(vectors).containsExactly(expected, within(5e-4f));
  }
}
