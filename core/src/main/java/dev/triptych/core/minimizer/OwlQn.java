package dev.triptych.core.minimizer;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.minimizer.Descent.Iterate;

/**
 * Orthant-wise limited-memory quasi-Newton for F(w) + Σ_j c_j |w_j| (Andrew, Gao, ICML 2007):
 * L-BFGS on the smooth part, directions and steps kept inside the orthant that the pseudo-gradient
 * chooses. Stateless between calls and thread-safe.
 *
 * @param memory pairs that are remembered, m ≥ 1
 */
public record OwlQn(int memory) {
  private static final double C1 = 1e-4;
  private static final int MAX_HALVINGS = 40;

  public OwlQn {
    check(memory >= 1, "memory must be at least 1, got %s", memory);
  }

  /**
   * Minimizes F(w) + Σ c_j |w_j|.
   *
   * @param evaluation F, the smooth part
   * @param l1 c_j ≥ 0 by parameter; 0 for an intercept
   * @param start not changed
   * @param slices joins slices of the weights, whose evaluations must add up to F
   */
  public Minimum minimize(
      Evaluation evaluation,
      double[] l1,
      double[] start,
      StopRule rule,
      Watcher watcher,
      Reduction slices) {
    return new Run(evaluation, l1, start, slices).minimize(rule, watcher);
  }

  private final class Run extends Descent {
    private final double[] l1;
    private final double[] pseudo;

    Run(Evaluation smooth, double[] l1, double[] start, Reduction slices) {
      super((w, gradient) -> smooth.at(w, gradient) + penalty(l1, w), start, memory, slices);
      this.l1 = l1;
      this.pseudo = new double[start.length];
    }

    @Override
    double[] slopes(Iterate here) {
      pseudoGradient(l1, here.weights, here.gradient, pseudo);
      return pseudo;
    }

    @Override
    boolean search(
        Iterate here, double[] slopes, double[] direction, boolean isSteepest, Iterate next) {
      for (int j = 0; j < direction.length; j++) {
        if (l1[j] > 0 && direction[j] * slopes[j] >= 0) {
          direction[j] = 0;
        }
      }
      double t = isSteepest ? unitStep() : 1;
      for (int halving = 0; halving < MAX_HALVINGS; halving++) {
        double own = project(l1, here.weights, slopes, direction, t, next.weights);
        double decrease = evaluate(next, () -> own);
        if (decrease < 0 && next.value <= here.value + C1 * decrease) {
          return true;
        }
        t /= 2;
      }
      return false;
    }
  }

  /**
   * ∂F/∂w_j + c_j sign(w_j) where w_j ≠ 0, else the part of ∂F/∂w_j beyond ±c_j: 0 at the optimum.
   */
  private static void pseudoGradient(double[] l1, double[] w, double[] gradient, double[] pseudo) {
    for (int j = 0; j < w.length; j++) {
      double g = gradient[j];
      double c = l1[j];
      if (w[j] > 0 || (w[j] == 0 && g < -c)) {
        pseudo[j] = g + c;
      } else if (w[j] < 0 || g > c) {
        pseudo[j] = g - c;
      } else {
        pseudo[j] = 0;
      }
    }
  }

  /** nextW ← w + t d, zero where it would leave the orthant; returns pseudo · (nextW − w). */
  private static double project(
      double[] l1, double[] w, double[] pseudo, double[] direction, double t, double[] nextW) {
    double decrease = 0;
    for (int j = 0; j < w.length; j++) {
      double orthant = w[j] != 0 ? w[j] : -pseudo[j];
      double moved = w[j] + t * direction[j];
      nextW[j] = l1[j] == 0 || moved * orthant > 0 ? moved : 0;
      decrease += pseudo[j] * (nextW[j] - w[j]);
    }
    return decrease;
  }

  private static double penalty(double[] l1, double[] w) {
    double sum = 0;
    for (int j = 0; j < w.length; j++) {
      sum += l1[j] * Math.abs(w[j]);
    }
    return sum;
  }
}
