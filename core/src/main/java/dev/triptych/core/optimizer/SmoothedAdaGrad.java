package dev.triptych.core.optimizer;

import java.util.List;

/**
 * {@link AveragedAdaGrad} with a large smoothing term: w ← w − α g/(√G + ε). Without it, a weight
 * moves by the full α when its feature first occurs, however small its gradient, which fills the
 * embeddings of rare features with noise. With it, a weight takes plain gradient steps of size α/ε
 * until its gradients have added up to ε.
 *
 * @param forgets whether G ← 0.99 G + g², wherever g is not 0 (RMSProp; Tieleman, Hinton 2012). The
 *     gradients of a network shrink by orders of magnitude as it learns, and AdaGrad's steps would
 *     stay as short as its first gradients made them
 */
public record SmoothedAdaGrad(AveragedAdaGrad unsmoothed, double epsilon, boolean forgets)
    implements Averaging {
  private static final double MEMORY = 0.99;

  /** Validates the constant, which may come from a message. */
  public SmoothedAdaGrad {
    if (!(epsilon >= 0 && Double.isFinite(epsilon))) {
      throw new IllegalArgumentException("expected a finite smoothing term, got " + epsilon);
    }
  }

  @Override
  public String name() {
    return forgets ? "averaged-rmsprop" : "smoothed-adagrad";
  }

  @Override
  public List<Double> constants() {
    return List.of(unsmoothed.warmUp(), epsilon);
  }

  @Override
  public void apply(Slice slice, Derivatives gradient, double stepSize, long update) {
    unsmoothed.apply(slice, gradient, stepSize, update, epsilon, forgets ? MEMORY : 1);
  }
}
