package dev.triptych.core.optimizer;

import java.util.List;

/**
 * {@link SmoothedAdaGrad} that forgets: G ← 0.99 G + g², wherever g is not 0 (RMSProp; Tieleman,
 * Hinton 2012). The gradients of a network shrink by orders of magnitude as it learns, and
 * AdaGrad's steps would stay as short as its first gradients made them.
 */
public record AveragedRmsProp(AveragedAdaGrad averaging, double epsilon) implements Optimizer {
  private static final double MEMORY = 0.99;

  /** Validates the constant, which may come from a message. */
  public AveragedRmsProp {
    if (!(epsilon >= 0 && Double.isFinite(epsilon))) {
      throw new IllegalArgumentException("expected a finite smoothing term, got " + epsilon);
    }
  }

  @Override
  public String name() {
    return "averaged-rmsprop";
  }

  @Override
  public List<Double> constants() {
    return List.of(averaging.warmUp(), epsilon);
  }

  @Override
  public List<String> stateNames() {
    return averaging.stateNames();
  }

  @Override
  public void apply(Slice slice, Derivatives gradient, double stepSize, long update) {
    averaging.apply(slice, gradient, stepSize, update, epsilon, MEMORY);
  }

  @Override
  public void average(double[] weights, double[] steps, long updates) {
    averaging.average(weights, steps, updates);
  }

  @Override
  public double shareOfLatest(long update) {
    return averaging.shareOfLatest(update);
  }
}
