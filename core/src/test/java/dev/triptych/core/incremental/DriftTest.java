package dev.triptych.core.incremental;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

class DriftTest {
  /** Applies a Kalman update to Gaussian estimates, and returns the estimated variance of drift. */
  private static double estimate(double drift, double dispersion, int numWeights, long seed) {
    Random random = new Random(seed);
    Drift seen = new Drift(dispersion);
    for (int k = 0; k < numWeights; k++) {
      double own = 100 + 900 * random.nextDouble();
      double earlier = 20 * own;
      double innovation =
          Math.sqrt(drift + dispersion / earlier + dispersion / own) * random.nextGaussian();
      seen.add(innovation * own / (own + earlier), earlier, own);
    }
    return seen.variance() * dispersion;
  }

  @Test
  void manyWeightsBoundTheDriftClosely() {
    assertThat(estimate(0.002, 1, 200_000, 1)).isBetween(0.0019, 0.002);
    assertThat(estimate(0.02, 5, 200_000, 2)).isBetween(0.019, 0.0202);
  }

  @Test
  void noiseIsNotDriftEvenIfItIsOverdispersed() {
    for (int seed = 0; seed < 300; seed++) {
      assertThat(estimate(0, 5, 1 + seed, seed)).isZero();
    }
  }

  @Test
  void aPerfectFitHasNoDrift() {
    Drift seen = new Drift(0);
    seen.add(1e-9, 10, 1);

    assertThat(seen.variance()).isZero();
  }
}
