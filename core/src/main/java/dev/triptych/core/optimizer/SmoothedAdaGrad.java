package dev.triptych.core.optimizer;

import java.util.List;

/**
 * {@link AveragedAdaGrad} with a large smoothing term: w ← w − α g/(√G + ε). Without it, a weight
 * moves by the full α when its feature first occurs, however small its gradient, which fills the
 * embeddings of rare features with noise. With it, a weight takes plain gradient steps of size α/ε
 * until its gradients have added up to ε.
 */
public record SmoothedAdaGrad(AveragedAdaGrad unsmoothed, double epsilon) implements Optimizer {
  /** Validates the constant, which may come from a message. */
  public SmoothedAdaGrad {
    if (!(epsilon >= 0 && Double.isFinite(epsilon))) {
      throw new IllegalArgumentException("expected a finite smoothing term, got " + epsilon);
    }
  }

  @Override
  public String name() {
    return "smoothed-adagrad";
  }

  @Override
  public List<Double> constants() {
    return List.of(unsmoothed.warmUp(), epsilon);
  }

  @Override
  public List<String> stateNames() {
    return unsmoothed.stateNames();
  }

  @Override
  public void apply(Slice slice, Derivatives gradient, double stepSize, long update) {
    unsmoothed.apply(slice, gradient, stepSize, update, epsilon, 1);
  }

  @Override
  public void average(double[] weights, double[] steps, long updates) {
    unsmoothed.average(weights, steps, updates);
  }

  @Override
  public double shareOfLatest(long update) {
    return unsmoothed.shareOfLatest(update);
  }
}
