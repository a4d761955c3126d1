package dev.triptych.core.minimizer;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.minimizer.Descent.Iterate;

/**
 * Limited-memory BFGS (Liu, Nocedal 1989) with a strong Wolfe line search; nearly always one pass
 * over the data an iteration. F must be smooth. Without memory it is gradient descent that looks
 * for its step size. Stateless between calls and thread-safe.
 *
 * @param memory pairs that are remembered, m ≥ 0; 10 in MLlib
 * @param firstStep t that a line search along steepest descent tries first; 0 for a step of length
 *     1, in the unit that {@link StopRule} describes
 */
public record Lbfgs(int memory, double firstStep) {
  private static final int LEAST_MEMORY = 5;
  static final int MOST_MEMORY = 40;
  private static final long BYTES_FOR_PAIRS = 32L << 20;

  public Lbfgs {
    check(memory >= 0, "memory must not be negative, got %s", memory);
  }

  /** Nothing is known of F's curvature. */
  public Lbfgs(int memory) {
    this(memory, 0);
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
    return new Run(evaluation, start, slices).minimize(rule, watcher);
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
}
