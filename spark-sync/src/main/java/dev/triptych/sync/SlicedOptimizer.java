package dev.triptych.sync;

import dev.triptych.core.model.Objective;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Optimizer.Derivatives;
import dev.triptych.core.optimizer.Optimizer.Slice;
import dev.triptych.core.optimizer.OptimizerState;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Turns sums of gradients into new weights, range by range, and keeps the optimizer's state of
 * those ranges only that come here (Rajbhandari et al. 2020, ZeRO, stage 1): all in one where the
 * whole sum comes, a slice in each task where sums are scattered. Ranges may come on several
 * threads at a time.
 */
final class SlicedOptimizer {
  /** The size of {@link #state}. */
  static final int NUM_VECTORS = 3;

  private final Objective objective;
  private final Optimizer optimizer;
  private final Map<Integer, Slice> slices = new ConcurrentHashMap<>();
  private List<double[]> restored = List.of();

  SlicedOptimizer(Objective objective, Optimizer optimizer) {
    this.objective = objective;
    this.optimizer = optimizer;
  }

  /**
   * Replaces a mean gradient, still without the regularizer's, by the new weights.
   *
   * @param weights at which the gradient was taken
   * @param number of the update, from 1
   */
  Workers.Update step(double[] weights, double stepSize, long number) {
    return (sum, from, to) -> {
      Slice slice = slices.computeIfAbsent(from, at -> firstSlice(weights, at, to));
      objective.addPenaltyGradient(slice.weights(), from, sum);
      objective.addPriorGradient(weights, from, to, sum);
      optimizer.apply(slice, new Derivatives(null, sum, from, to, -from), stepSize, number);
      System.arraycopy(slice.weights(), 0, sum, from, to - from);
    };
  }

  /** Returns the weights and two new state vectors, with zeros in ranges that never came here. */
  List<double[]> state(double[] weights) {
    OptimizerState all = optimizer.newState(weights.length);
    slices.forEach(
        (from, slice) -> {
          copy(slice.first(), 0, all.first(), from, slice.first().length);
          copy(slice.second(), 0, all.second(), from, slice.second().length);
        });
    return List.of(weights, all.first(), all.second());
  }

  /** Starts from the complete vectors of {@link #state}; call it before the first step. */
  void restore(List<double[]> state) {
    restored = state;
  }

  /** An optimizer's unused vectors are empty. */
  private static void copy(double[] source, int from, double[] target, int at, int length) {
    if (length > 0) {
      System.arraycopy(source, from, target, at, length);
    }
  }

  private Slice firstSlice(double[] weights, int from, int to) {
    OptimizerState state = optimizer.newState(to - from);
    if (!restored.isEmpty()) {
      copy(restored.get(1), from, state.first(), 0, state.first().length);
      copy(restored.get(2), from, state.second(), 0, state.second().length);
    }
    return new Slice(Arrays.copyOfRange(weights, from, to), state.first(), state.second());
  }
}
