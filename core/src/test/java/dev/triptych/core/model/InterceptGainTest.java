package dev.triptych.core.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.SquaredLoss;
import java.util.Arrays;
import java.util.SplittableRandom;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InterceptGainTest {
  @ParameterizedTest
  @CsvSource({"0, 0, false", "120, 0, false", "0, 2, true", "120, -120, true"})
  void theGainIsClearOnlyIfTheDataHasAnIntercept(
      double featureMean, double intercept, boolean isClear) {
    SplittableRandom random = new SplittableRandom(1);
    double[] x = random.doubles(500, featureMean - 5, featureMean + 5).toArray();
    double[] y = Arrays.stream(x).map(value -> value + intercept + random.nextGaussian()).toArray();
    InterceptGain gain =
        InterceptGain.of(
            new LinearModel(new SquaredLoss(), 1, false), 1e-4, ExampleBlock.dense(1, y, x));
    assertThat(gain.isClear()).isEqualTo(isClear);
    assertThat(gain.with()).as("half the noise variance").isCloseTo(0.5, within(0.08));
  }
}
