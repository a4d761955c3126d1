package dev.triptych.core.optimizer;

import java.util.List;

/**
 * FTRL-proximal (McMahan et al., Ad Click Prediction: a View from the Trenches, KDD 2013, algorithm
 * 1). Per coordinate, with N = Σ g²:
 *
 * <pre>
 *   σ = (√(N + g²) − √N)/α,  z ← z + g − σw,  N ← N + g²
 *   w ← 0 if |z| ≤ λ₁, else −(z − sign(z)λ₁) / ((β + √N)/α + λ₂)
 * </pre>
 *
 * <p>λ₁ keeps weights at exactly zero, λ₂ shrinks them; both are those of the paper, weighed
 * against the sum of all gradients so far, and no part of the objective. Weights are a function of
 * z and N: they must start at zero, nobody else may change them, and α must not fall. A coordinate
 * without a gradient stays as it is.
 *
 * @param beta β ≥ 0, finite
 * @param l1 λ₁ ≥ 0, finite
 * @param l2 λ₂ ≥ 0, finite
 */
public record Ftrl(double beta, double l1, double l2) implements Optimizer {
  public Ftrl {
    for (double constant : new double[] {beta, l1, l2}) {
      if (!(constant >= 0) || Double.isInfinite(constant)) {
        throw new IllegalArgumentException(
            "FTRL's beta, l1 and l2 must be finite and not negative, got %s, %s and %s"
                .formatted(beta, l1, l2));
      }
    }
  }

  @Override
  public String name() {
    return "ftrl";
  }

  @Override
  public boolean ownsWeights() {
    return true;
  }

  @Override
  public List<Double> constants() {
    return List.of(beta, l1, l2);
  }

  @Override
  public List<String> stateNames() {
    return List.of("z", "n");
  }

  @Override
  public void apply(Slice slice, Derivatives gradient, double stepSize, long update) {
    double[] weights = slice.weights();
    double[] z = slice.first();
    double[] squares = slice.second();
    for (int k = gradient.from(); k < gradient.to(); k++) {
      int j = gradient.coordinate(k);
      double g = gradient.values()[k];
      if (g != 0) {
        double before = Math.sqrt(squares[j]);
        squares[j] += g * g;
        double after = Math.sqrt(squares[j]);
        z[j] += g - (after - before) / stepSize * weights[j];
        weights[j] =
            Math.abs(z[j]) <= l1
                ? 0
                : -(z[j] - Math.copySign(l1, z[j])) / ((beta + after) / stepSize + l2);
      }
    }
  }
}
