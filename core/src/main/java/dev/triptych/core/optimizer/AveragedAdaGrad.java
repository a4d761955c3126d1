package dev.triptych.core.optimizer;

import dev.triptych.core.kernel.AdaGradKernel;
import java.util.List;

/**
 * AdaGrad (Duchi, Hazan, Singer 2011) with {@link Averaging}: G ← G + g², w ← w − α_t g/(√G + ε).
 * The step size grows linearly to α over the first updates, while G says little yet.
 *
 * @param warmUp the update that is the first with the full step size, at least 1
 */
public record AveragedAdaGrad(double warmUp) implements Averaging {
  private static final double EPSILON = 1e-10;

  /** Updates before the step size is α, for each gradient that may be on its way. */
  private static final int WARM_UP = 16;

  public AveragedAdaGrad {
    if (!(warmUp >= 1) || Double.isInfinite(warmUp)) {
      throw new IllegalArgumentException("expected a warm-up of at least 1, got " + warmUp);
    }
  }

  /**
   * With the usual warm-up.
   *
   * @param numInFlight gradients that are computed at the same time and applied one after the
   *     other: N in asynchronous training, else 1
   */
  public static AveragedAdaGrad of(int numInFlight) {
    return new AveragedAdaGrad(WARM_UP * numInFlight);
  }

  @Override
  public String name() {
    return "averaged-adagrad";
  }

  @Override
  public List<Double> constants() {
    return List.of(warmUp);
  }

  @Override
  public void apply(Slice slice, Derivatives gradient, double stepSize, long update) {
    apply(slice, gradient, stepSize, update, 0, 1);
  }

  /** Returns the step size of an update, which counts from 1. */
  public double warmedUp(double stepSize, long update) {
    return stepSize * Math.min(1, update / warmUp);
  }

  /** An update with {@code damping} added to ε, and G ← memory · G + g². */
  void apply(
      Slice slice,
      Derivatives gradient,
      double stepSize,
      long update,
      double damping,
      double memory) {
    AdaGradKernel kernel =
        new AdaGradKernel(
            slice.weights(),
            slice.first(),
            slice.second(),
            warmedUp(stepSize, update),
            // Damping follows the scale of the gradients, which can lie far below ε.
            (damping > 0 ? Math.min(EPSILON, damping) : EPSILON) + damping,
            memory,
            Averaging.totalWeight((double) (update - 1)));
    int[] keys = gradient.keys();
    if (keys == null) {
      kernel.apply(
          gradient.values(), gradient.from(), gradient.to(), gradient.from() + gradient.shift());
    } else {
      kernel.apply(keys, gradient.values(), gradient.from(), gradient.to(), gradient.shift());
    }
  }
}
