package dev.triptych.core.minimizer;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.minimizer.Lbfgs.Minimum;
import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/**
 * When to stop; MLlib's rule (Breeze's {@code LBFGS} with its relative tolerance and memory of 20
 * values), so that both stop at about the same place for the same {@code maxIter} and {@code tol}:
 * the iterations are used up, or F is within {@code tolerance} · F(w_0) of the largest of the last
 * 20 values, or ‖∂F‖ ≤ max({@code tolerance} · F, 1e-8). The last test compares quantities of
 * different units, so F and w are first divided by u² and u, where u = √F(w_0) unless that is near
 * 1.
 *
 * @param maxIterations at least 0
 * @param tolerance not negative
 * @param extrapolates whether 5 values within the tolerance suffice while progress slows; fewer
 *     than 5 then never do
 * @param isRestart whether the minimizer continues from an iterate without its curvature pairs. Its
 *     first steps are then short, so values count as converged only after 20 of them
 * @param gradientShare the run also ends when ‖∂F‖ is this share of both its first value and √F,
 *     which suits a warm start with a preconditioner; 0 for never
 * @param extraIterations follow {@code maxIterations} while the last 20 lower F by {@link
 *     #MIN_EXTRA_GAIN}
 */
public record StopRule(
    int maxIterations,
    double tolerance,
    boolean extrapolates,
    boolean isRestart,
    double gradientShare,
    int extraIterations)
    implements Serializable {

  /** The relative decrease of F that justifies extra iterations. */
  static final double MIN_EXTRA_GAIN = 1e-3;

  private static final int REMEMBERED = 20;
  private static final double SMALLEST_GRADIENT = 1e-8;
  private static final double MAX_ORDINARY_UNIT = 10;

  private static final int SHORT_WINDOW = 5;

  /** The rule without extra iterations. */
  public StopRule(
      int maxIterations,
      double tolerance,
      boolean extrapolates,
      boolean isRestart,
      double gradientShare) {
    this(maxIterations, tolerance, extrapolates, isRestart, gradientShare, 0);
  }

  /** The rule for a minimizer that starts afresh. */
  public StopRule(int maxIterations, double tolerance, boolean extrapolates) {
    this(maxIterations, tolerance, extrapolates, false, 0);
  }

  /** MLlib's rule. */
  public StopRule(int maxIterations, double tolerance) {
    this(maxIterations, tolerance, false);
  }

  public StopRule {
    check(maxIterations >= 0, "maxIterations must not be negative");
    check(tolerance >= 0, "tolerance must not be negative, got %s", tolerance);
  }

  /** Returns the same rule with so many extra iterations. */
  public StopRule withExtra(int iterations) {
    return new StopRule(
        maxIterations, tolerance, extrapolates, isRestart, gradientShare, iterations);
  }

  /**
   * Returns the natural length u of steps and gradients for an objective that starts at this value.
   * For least squares it is proportional to the label's unit.
   */
  static double unit(double firstValue) {
    double root = Math.sqrt(Math.abs(firstValue));
    return root > 0 && Math.max(root, 1 / root) > MAX_ORDINARY_UNIT ? root : 1;
  }

  /** Applies the rule to the values of F so far. */
  static final class History {
    private final StopRule rule;
    private final double[] values = new double[REMEMBERED];
    private double first;
    private double firstNorm;
    private int count;

    History(StopRule rule) {
      this.rule = rule;
    }

    /** Why to stop after {@code iterations}, or null. */
    Minimum.@Nullable Ending ending(int iterations, double value, double gradientNorm) {
      if (count == 0) {
        first = value;
        firstNorm = gradientNorm;
      }
      double largest = Double.NEGATIVE_INFINITY;
      for (int k = 0; k < Math.min(count, values.length); k++) {
        largest = Math.max(largest, values[k]);
      }
      boolean steady = count > 0 && Math.abs(largest - value) <= rule.tolerance * Math.abs(first);
      if (rule.extrapolates) {
        steady = count >= SHORT_WINDOW && (steady || hasNegligibleTail(value));
      }
      values[count % values.length] = value;
      count++;
      boolean isFalling =
          largest - value > MIN_EXTRA_GAIN * Math.abs(value)
              || (rule.isRestart && count <= REMEMBERED);
      if (iterations - rule.maxIterations >= (isFalling ? rule.extraIterations : 0)) {
        return Minimum.Ending.MAX_ITERATIONS;
      }
      if (steady && (!rule.isRestart || count > REMEMBERED)) {
        return Minimum.Ending.VALUES_CONVERGED;
      }
      double unit = unit(first);
      double small = Math.max(rule.tolerance * Math.abs(value) / unit, SMALLEST_GRADIENT * unit);
      double reduced = rule.gradientShare * Math.min(firstNorm, Math.sqrt(Math.abs(value)));
      return gradientNorm <= Math.max(small, reduced) ? Minimum.Ending.GRADIENT_CONVERGED : null;
    }

    private boolean hasNegligibleTail(double value) {
      if (count < 2 * SHORT_WINDOW) {
        return false;
      }
      double middle = values[(count - SHORT_WINDOW) % values.length];
      double earlier = values[(count - 2 * SHORT_WINDOW) % values.length];
      return middle - value <= Math.min(rule.tolerance * Math.abs(value), earlier - middle);
    }
  }
}
