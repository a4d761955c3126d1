package dev.triptych.experiment;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class WarmUpTest {
  private double secondsLeft;
  private int numRuns;

  private double warmUp(double seconds, double... secondsPerEpoch) {
    secondsLeft = seconds;
    return WarmUp.run(
        epochs -> {
          double perEpoch = secondsPerEpoch[numRuns++];
          secondsLeft -= epochs * perEpoch;
          return perEpoch;
        },
        1,
        1,
        () -> secondsLeft);
  }

  @Test
  void endsWhenTwoRunsInARowAreNoFaster() {
    assertThat(warmUp(100, 8, 4, 4, 2, 1.95, 2.1, 1)).isEqualTo(1.95);
    assertThat(numRuns).isEqualTo(6);
  }

  @Test
  void endsWithItsTime() {
    assertThat(warmUp(13, 8, 4, 2, 1)).isEqualTo(4);
  }
}
