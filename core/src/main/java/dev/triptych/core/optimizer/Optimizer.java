package dev.triptych.core.optimizer;

import java.io.Serializable;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A coordinate-wise first-order rule: w ← w − (step along the gradient ∂F/∂w). Because it is
 * coordinate-wise it works on any slice of the weights: a driver's vector, a server's shard, a
 * node's replica; S slices give bit for bit the weights of one.
 *
 * <p>An optimizer is immutable and thread-safe, and a record of its constants, which travel in
 * messages; what it remembers lives in an {@link OptimizerState} that belongs to one slice and one
 * thread. {@link Optimizers} finds them by name.
 */
public interface Optimizer extends Serializable {
  /** Name on the command line, such as {@code adagrad}. */
  String name();

  /** Its constants, in the order in which {@link Optimizers#of} takes them. */
  default List<Double> constants() {
    return List.of();
  }

  /** Names of the vectors of the slice's length that it remembers: none, one or two. */
  List<String> stateNames();

  /** How many of them there are. */
  default int numStateVectors() {
    return stateNames().size();
  }

  /**
   * Whether a coordinate may change in an update that has no gradient for it. Even then nothing
   * changes where gradient and state are zero.
   */
  default boolean movesWithoutGradient() {
    return false;
  }

  /**
   * Whether the weights are a function of its state: then they start at zero, nobody else may
   * change them, and the step size stays the same.
   */
  default boolean ownsWeights() {
    return false;
  }

  /**
   * Whether training returns an average of the weights, see {@link #average}, not the last ones.
   */
  default boolean averages() {
    return shareOfLatest(1) > 0;
  }

  /** What the weights after update t ≥ 1 count in the average; 0 if there is none. */
  default double shareOfLatest(long update) {
    return 0;
  }

  /**
   * Makes of the last weights of some part of a slice those that training returns.
   *
   * @param weights changed in place
   * @param second its part of the second state vector
   * @param updates so far
   */
  default void average(double[] weights, double[] second, long updates) {}

  /**
   * One update of some coordinates. Each gets the very bits that it gets from an update of the
   * whole slice, in whatever parts the slice is kept. An optimizer that {@linkplain
   * #movesWithoutGradient() moves without gradient} needs the derivatives by all coordinates, zeros
   * included.
   *
   * @param slice changed in place
   * @param stepSize α of this update
   * @param update its number, from 1
   */
  void apply(Slice slice, Derivatives gradient, double stepSize, long update);

  /** Fresh state for a slice of {@code length} weights. */
  default OptimizerState newState(int length) {
    return new OptimizerState(
        0,
        new double[numStateVectors() > 0 ? length : 0],
        new double[numStateVectors() > 1 ? length : 0]);
  }

  /**
   * One dense update of a whole slice.
   *
   * @param weights changed in place
   * @param gradient same length, read only
   * @param stepSize α of this update
   * @param state of this slice
   */
  default void apply(double[] weights, double[] gradient, double stepSize, OptimizerState state) {
    apply(state.slice(weights), Derivatives.ofAll(gradient), stepSize, state.countUpdate());
  }

  /**
   * One update with a sparse gradient: exactly {@link #apply} of the same gradient with zeros
   * elsewhere.
   *
   * @param indices ascending positions in the slice
   * @param values their gradients, {@code values[k]} for {@code indices[k]}
   */
  default void applySparse(
      double[] weights, int[] indices, double[] values, double stepSize, OptimizerState state) {
    if (movesWithoutGradient()) {
      double[] dense = new double[weights.length];
      for (int k = 0; k < indices.length; k++) {
        dense[indices[k]] = values[k];
      }
      apply(weights, dense, stepSize, state);
    } else {
      Derivatives gradient = new Derivatives(indices, values, 0, indices.length, 0);
      apply(state.slice(weights), gradient, stepSize, state.countUpdate());
    }
  }

  /**
   * Consecutive weights and what the optimizer remembers about them, live: an update changes all
   * three in place. Without copies, so whoever has it may change it.
   *
   * @param weights of the slice
   * @param first vector of the optimizer's state, as long as the weights; empty if it needs none
   * @param second vector of the optimizer's state, as long as the weights; empty if it needs none
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Slice(double[] weights, double[] first, double[] second) {}

  /**
   * ∂F/∂w for some coordinates of a slice: {@code values[k]} is the derivative by coordinate {@link
   * #coordinate coordinate(k)}, {@code from ≤ k < to}. Read only; the arrays are not copied.
   *
   * @param keys by k, without the shift; null where coordinates follow one another
   * @param shift is added to every key, or to k where there are none
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Derivatives(int @Nullable [] keys, double[] values, int from, int to, int shift) {
    /** By all coordinates of a slice. */
    public static Derivatives ofAll(double[] values) {
      return new Derivatives(null, values, 0, values.length, 0);
    }

    int coordinate(int k) {
      return (keys == null ? k : keys[k]) + shift;
    }
  }
}
