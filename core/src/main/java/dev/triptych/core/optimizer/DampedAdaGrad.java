package dev.triptych.core.optimizer;

import java.util.List;

/**
 * {@link AveragedAdaGrad} for sparse data with an L2 penalty. AdaGrad moves a weight by the full
 * step size α when its feature first occurs, far beyond the optimum of a rare feature. Such a
 * weight's curvature is about λ, for which the best step is of order 1/(λt) (Hazan, Agarwal, Kale
 * 2007). The update combines both:
 *
 * <pre>
 *   w ← w − α g / (√G + min(0.6 α λ (t + T/3), 0.1 √(t/b)))
 * </pre>
 *
 * <p>The second term of the minimum is a fraction of the √G of a feature in every row. It keeps a
 * large λ from freezing the intercept, which has no penalty.
 *
 * @param lambda λ, the curvature of the penalty along a typical weight
 * @param updatesPerEpoch T
 * @param batchSize b
 */
public record DampedAdaGrad(
    AveragedAdaGrad undamped, double lambda, double updatesPerEpoch, int batchSize)
    implements Averaging {
  /** Validates the constants, which may come from a message. */
  public DampedAdaGrad {
    if (!(lambda >= 0
        && updatesPerEpoch > 0
        && Double.isFinite(lambda + updatesPerEpoch)
        && batchSize > 0)) {
      throw new IllegalArgumentException(
          "expected a finite penalty, epoch length and batch size, got "
              + List.of(lambda, updatesPerEpoch, batchSize));
    }
  }

  @Override
  public String name() {
    return "damped-adagrad";
  }

  @Override
  public List<Double> constants() {
    return List.of(undamped.warmUp(), lambda, updatesPerEpoch, (double) batchSize);
  }

  @Override
  public void apply(Slice slice, Derivatives gradient, double stepSize, long update) {
    double t = (double) update;
    double damping =
        Math.min(
            0.6 * stepSize * lambda * (t + updatesPerEpoch / 3), 0.1 * Math.sqrt(t / batchSize));
    undamped.apply(slice, gradient, stepSize, update, damping, 1);
  }
}
