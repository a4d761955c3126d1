package dev.triptych.core.optimizer;

/**
 * Applies the change that replicas have made in local steps, w ← w − αΔ, and averages the weights
 * as {@link AveragedAdaGrad} does (Reddi et al., Adaptive federated optimization, ICLR 2021). It
 * leaves the first state vector to the replica's own optimizer. The second is empty if the caller
 * averages.
 */
public record OuterStep() implements Averaging {

  @Override
  public String name() {
    return "outer-step";
  }

  @Override
  public void apply(Slice slice, Derivatives change, double stepSize, long update) {
    double weight = Averaging.totalWeight((double) (update - 1));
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
}
