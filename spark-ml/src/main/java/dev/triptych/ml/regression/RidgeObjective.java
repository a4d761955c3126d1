package dev.triptych.ml.regression;

import dev.triptych.core.kernel.Kernels;
import dev.triptych.ml.regression.LossSums.Matrix;

/** A summed loss plus a fixed multiple of the basis' ridge penalty, with its line search. */
record RidgeObjective(Basis basis, double strength) {
  private static final double SUFFICIENT_DECREASE = 0.1;
  private static final int MAX_TRIALS = 40;

  /** The relative rounding error of a summed loss, with a margin. */
  private static final double NOISE = 1e-12;

  /**
   * The result of a line search.
   *
   * @param length the share of the full step; 0 if no lower value was found
   * @param leftDomain whether a longer step gave some row an invalid mean
   */
  record Step(LossSums end, double length, boolean leftDomain) {}

  double value(LossSums at) {
    return at.loss() + strength * dot(at.point(), basis.ridgeGradient(at.point())) / 2;
  }

  double[] gradient(LossSums at) {
    return plus(at.gradient(), strength, basis.ridgeGradient(at.point()));
  }

  PivotedCholesky factor(LossSums at) {
    return new PivotedCholesky(basis.size(), basis.plusRidge(at.matrix(), strength));
  }

  /** Makes a pass unless the sums already have this matrix. */
  LossSums withMatrix(RowLoss loss, LossSums at, Matrix kind) {
    return at.kind() == kind ? at : sum(loss, at.point(), kind);
  }

  private LossSums sum(RowLoss loss, double[] point, Matrix kind) {
    return LossSums.at(basis, loss, point, kind, kind != Matrix.NONE && basis.hasRidge());
  }

  /**
   * Subtracts as much of a step as lowers the objective. Near the minimum, where rounding hides the
   * decrease, the slope decides.
   *
   * @param kind the matrix to sum along with the full step
   */
  Step search(RowLoss loss, LossSums start, double[] step, Matrix kind) {
    double value = value(start);
    double slope = dot(gradient(start), step);
    double noise = noise(start);
    boolean leftDomain = false;
    double length = 1;
    for (int trial = 0; trial < MAX_TRIALS && slope > 0; trial++) {
      LossSums end = sum(loss, plus(start.point(), -length, step), trial == 0 ? kind : Matrix.NONE);
      if (end.isFinite()) {
        double decrease = value - value(end);
        if (Math.abs(decrease) <= noise) {
          decrease = length * (slope + dot(gradient(end), step)) / 2;
        }
        if (decrease >= SUFFICIENT_DECREASE * length * slope) {
          return new Step(end, length, leftDomain);
        }
      } else {
        leftDomain = true;
      }
      length /= 2 << (trial / 5);
    }
    return new Step(start, 0, leftDomain);
  }

  /** Returns true if rounding would hide the decrease that a Newton step promises. */
  boolean isBelowNoise(LossSums start, double[] step) {
    return dot(gradient(start), step) <= noise(start);
  }

  private double noise(LossSums at) {
    return NOISE * (Math.abs(value(at)) + at.scale());
  }

  static double dot(double[] x, double[] y) {
    return Kernels.dot(x, 0, y, 0, x.length);
  }

  /** Returns x + factor · y. */
  static double[] plus(double[] x, double factor, double[] y) {
    double[] sum = x.clone();
    Kernels.axpy(factor, y, 0, sum, 0, sum.length);
    return sum;
  }
}
