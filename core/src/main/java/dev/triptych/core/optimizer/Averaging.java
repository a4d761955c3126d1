package dev.triptych.core.optimizer;

import java.util.List;

/**
 * An optimizer that returns an average of its weights, which is far closer to the optimum than the
 * last ones at a constant step size:
 *
 * <pre>
 *   w̄_t = w̄_{t−1} + 5/(t+4) (w_t − w̄_{t−1})
 * </pre>
 *
 * <p>This is polynomial-decay averaging with η = 4 (Shamir, Zhang, ICML 2013). Sparse updates stay
 * sparse: w̄ = w − u/S_t with u ← u + S_{t−1} Δw and S_t = t(t+1)(t+2)(t+3)(t+4)/120.
 */
interface Averaging extends Optimizer {
  /** Returns S_t. */
  static double totalWeight(double t) {
    return t * (t + 1) * (t + 2) * (t + 3) * (t + 4) / 120;
  }

  @Override
  default List<String> stateNames() {
    return List.of("squared-sums", "weighted-steps");
  }

  @Override
  default void average(double[] weights, double[] steps, long updates) {
    double total = totalWeight((double) updates);
    for (int j = 0; total > 0 && j < weights.length; j++) {
      weights[j] -= steps[j] / total;
    }
  }

  @Override
  default double shareOfLatest(long update) {
    return 5.0 / (double) (update + 4);
  }
}
