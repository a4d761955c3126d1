package dev.triptych.core.minimizer;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.minimizer.Descent.Iterate;
import dev.triptych.core.model.Objective;
import org.jspecify.annotations.Nullable;

/**
 * Limited-memory BFGS (Liu, Nocedal 1989) with a strong Wolfe line search; nearly always one pass
 * over the data an iteration. F must be smooth. Without memory it is gradient descent that looks
 * for its step size. Stateless between calls and thread-safe.
 *
 * @param memory pairs that are remembered, m ≥ 0; 10 in MLlib
 * @param firstStep t that a line search along steepest descent tries first; 0 for a step of length
 *     1, in the unit that {@link StopRule} describes
 * @param l1 null, or c_j ≥ 0 by parameter: {@link OwlQn} then minimizes F(w) + Σ_j c_j |w_j|
 */
@SuppressWarnings("ArrayRecordComponent")
public record Lbfgs(int memory, double firstStep, double @Nullable [] l1) {
  private static final int LEAST_MEMORY = 5;
  static final int MOST_MEMORY = 40;
  private static final long BYTES_FOR_PAIRS = 32L << 20;

  public Lbfgs(int memory, double firstStep, double @Nullable [] l1) {
    check(memory >= (l1 == null ? 0 : 1), "too little memory: %s", memory);
    this.memory = memory;
    this.firstStep = firstStep;
    this.l1 = l1;
  }

  /** Returns the method for an objective's penalty in these coordinates. */
  public static Lbfgs of(Objective objective, Coordinates coordinates, int memory) {
    boolean isSmooth = objective.regularizer().l1() == 0;
    return new Lbfgs(
        memory, coordinates.firstStep(), isSmooth ? null : coordinates.l1(objective.l1Factors()));
  }

  /**
   * How many pairs to remember of w of this length: 40 where they take no more than 32 MB, fewer
   * where w is longer, but never fewer than 5. Passes over the data fall by a third from 10 to 40
   * pairs, while working with the pairs costs 8 m d operations an iteration: as much as a pass over
   * sparse rows where there are more features than rows.
   */
  public static int memoryFor(int length) {
    long fitting = BYTES_FOR_PAIRS / (2L * Double.BYTES * Math.max(1, length));
    return (int) Math.max(LEAST_MEMORY, Math.min(MOST_MEMORY, fitting));
  }

  /**
   * Minimizes F.
   *
   * @param start not changed
   */
  public Minimum minimize(Evaluation evaluation, double[] start, StopRule rule, Watcher watcher) {
    return minimize(evaluation, start, rule, watcher, Reduction.NONE);
  }

  /** Minimizes over one slice of the weights; the slices' evaluations must add up to F. */
  public Minimum minimize(
      Evaluation evaluation, double[] start, StopRule rule, Watcher watcher, Reduction slices) {
    Descent descent =
        l1 == null
            ? new Run(evaluation, start, slices)
            : new OwlQn(evaluation, l1, start, memory, slices);
    return descent.minimize(rule, watcher);
  }

  private final class Run extends Descent {
    private double last;

    Run(Evaluation evaluation, double[] start, Reduction slices) {
      super(evaluation, start, memory, slices);
    }

    @Override
    double[] slopes(Iterate here) {
      return here.gradient;
    }

    @Override
    boolean search(
        Iterate here, double[] slopes, double[] direction, boolean isSteepest, Iterate next) {
      double first = 1;
      if (isSteepest && memory == 0 && last > 0) {
        first = 2 * last;
      } else if (isSteepest) {
        first = firstStep > 0 ? firstStep : unitStep();
      }
      last = new StrongWolfe(this, here, direction, next).search(first);
      return last > 0;
    }
  }

  /** One pass over the data. */
  @FunctionalInterface
  public interface Evaluation {
    /**
     * F(w), without an L1 term.
     *
     * @param weights read only
     * @param gradient overwritten with ∂F/∂w
     */
    double at(double[] weights, double[] gradient);
  }

  /** Sees every iterate. */
  @FunctionalInterface
  public interface Watcher {
    /** Lets everything go on. */
    Watcher NOBODY = (iteration, weights, value) -> true;

    /**
     * @param iteration 0 for the start
     * @param weights read only, changed after the call
     * @param value F(w), L1 term included
     * @return false to stop here
     */
    boolean goOn(int iteration, double[] weights, double value);
  }

  /**
   * Where a method stopped.
   *
   * @param weights w
   * @param value F(w), L1 term included
   * @param iterations steps taken
   * @param evaluations passes over the data, the first one included
   * @param ending why it stopped
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record Minimum(
      double[] weights, double value, int iterations, int evaluations, Ending ending) {
    /** Why a method stopped. */
    public enum Ending {
      /** F no longer falls, by the stop rule. */
      VALUES_CONVERGED,
      /** The gradient is small, by the stop rule. */
      GRADIENT_CONVERGED,
      /** No iteration is left. */
      MAX_ITERATIONS,
      /** No step along the direction lowers F any more: as good as rounding allows. */
      NO_LOWER_VALUE,
      /** Who watches had enough. */
      STOPPED,
      /** F or its gradient is not finite at the start. */
      NOT_FINITE
    }
  }
}
