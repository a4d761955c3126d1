package dev.triptych.core.minimizer;

import dev.triptych.core.minimizer.Descent.Iterate;
import dev.triptych.core.minimizer.Lbfgs.Evaluation;

/**
 * Orthant-wise limited-memory quasi-Newton for F(w) + Σ_j c_j |w_j| (Andrew, Gao, ICML 2007):
 * L-BFGS on the smooth part, directions and steps kept inside the orthant that the pseudo-gradient
 * chooses.
 */
final class OwlQn extends Descent {
  private static final double C1 = 1e-4;
  private static final int MAX_HALVINGS = 40;

  private final double[] l1;
  private final double[] pseudo;

  OwlQn(Evaluation smooth, double[] l1, double[] start, int memory, Reduction slices) {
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
