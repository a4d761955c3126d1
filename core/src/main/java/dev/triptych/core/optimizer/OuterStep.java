package dev.triptych.core.optimizer;

import java.util.List;

/**
 * Applies the change that replicas have made in local steps, w ← w − αΔ, and averages the weights
 * as {@link AveragedAdaGrad} does (Reddi et al., Adaptive federated optimization, ICLR 2021). It
 * leaves the first state vector to the replica's own optimizer. The second is empty if the caller
 * averages.
 */
public record OuterStep() implements Optimizer {
  private static final AveragedAdaGrad AVERAGING = new AveragedAdaGrad(1);

  @Override
  public String name() {
    return "outer-step";
  }

  @Override
  public List<String> stateNames() {
    return AVERAGING.stateNames();
  }

  @Override
  public void apply(Slice slice, Derivatives change, double stepSize, long update) {
    double weight = AveragedAdaGrad.totalWeight((double) (update - 1));
    boolean keepsAverage = slice.second().length > 0;
    for (int k = change.from(); k < change.to(); k++) {
      int j = change.coordinate(k);
      double step = -stepSize * change.values()[k];
      slice.weights()[j] += step;
      if (keepsAverage) {
        slice.second()[j] += weight * step;
      }
    }
  }

  @Override
  public void average(double[] weights, double[] steps, long updates) {
    AVERAGING.average(weights, steps, updates);
  }

  @Override
  public double shareOfLatest(long update) {
    return AVERAGING.shareOfLatest(update);
  }
}
