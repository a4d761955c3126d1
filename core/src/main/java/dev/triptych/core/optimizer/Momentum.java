package dev.triptych.core.optimizer;

import static dev.triptych.core.Arguments.check;

import java.util.List;

/**
 * Momentum: v ← μv + g, then w ← w − αv (heavy ball; Polyak 1964), or w ← w − α(g + μv) (Nesterov
 * 1983, with the gradient taken at the weights themselves; Bengio et al., Advances in optimizing
 * recurrent networks, 2013, section 3.5).
 *
 * @param momentum μ in [0, 1)
 * @param isNesterov which of the two
 */
public record Momentum(double momentum, boolean isNesterov) implements Optimizer {
  public Momentum {
    check(momentum >= 0 && momentum < 1, "momentum must be in [0, 1), got %s", momentum);
  }

  /** The heavy ball. */
  public Momentum(double momentum) {
    this(momentum, false);
  }

  @Override
  public String name() {
    return isNesterov ? "nesterov" : "momentum";
  }

  @Override
  public List<Double> constants() {
    return List.of(momentum);
  }

  @Override
  public List<String> stateNames() {
    return List.of("velocity");
  }

  @Override
  public boolean movesWithoutGradient() {
    return true;
  }

  @Override
  public void apply(Slice slice, Derivatives gradient, double stepSize, long update) {
    double[] weights = slice.weights();
    double[] velocity = slice.first();
    for (int k = gradient.from(); k < gradient.to(); k++) {
      int j = gradient.coordinate(k);
      double g = gradient.values()[k];
      double v = momentum * velocity[j] + g;
      velocity[j] = v;
      weights[j] -= stepSize * (isNesterov ? g + momentum * v : v);
    }
  }
}
