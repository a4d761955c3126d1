package dev.triptych.core.optimizer;

import java.util.List;

/**
 * Adam (Kingma, Ba 2015, algorithm 1): m ← β₁m + (1−β₁)g, v ← β₂v + (1−β₂)g², w ← w − α m̂/(√v̂ +
 * ε) with bias-corrected m̂ = m/(1−β₁ᵗ), v̂ = v/(1−β₂ᵗ).
 *
 * @param beta1 decay rate β₁ in [0, 1)
 * @param beta2 decay rate β₂ in [0, 1)
 */
public record Adam(double beta1, double beta2) implements Optimizer {
  private static final double EPSILON = 1e-8;

  public Adam {
    if (!(beta1 >= 0 && beta1 < 1 && beta2 >= 0 && beta2 < 1)) {
      throw new IllegalArgumentException(
          "Adam's decay rates must be in [0, 1), got " + beta1 + " and " + beta2);
    }
  }

  @Override
  public String name() {
    return "adam";
  }

  @Override
  public List<Double> constants() {
    return List.of(beta1, beta2);
  }

  @Override
  public List<String> stateNames() {
    return List.of("first-moment", "second-moment");
  }

  @Override
  public boolean movesWithoutGradient() {
    return true;
  }

  @Override
  public void apply(Slice slice, Derivatives gradient, double stepSize, long update) {
    double correction1 = 1 - Math.pow(beta1, update);
    double correction2 = 1 - Math.pow(beta2, update);
    double[] weights = slice.weights();
    double[] m = slice.first();
    double[] v = slice.second();
    for (int k = gradient.from(); k < gradient.to(); k++) {
      int j = gradient.coordinate(k);
      double g = gradient.values()[k];
      m[j] = beta1 * m[j] + (1 - beta1) * g;
      v[j] = beta2 * v[j] + (1 - beta2) * g * g;
      weights[j] -= stepSize * (m[j] / correction1) / (Math.sqrt(v[j] / correction2) + EPSILON);
    }
  }
}
