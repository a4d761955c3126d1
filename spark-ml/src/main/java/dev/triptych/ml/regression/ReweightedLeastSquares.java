package dev.triptych.ml.regression;

import static dev.triptych.ml.regression.RidgeObjective.dot;
import static dev.triptych.ml.regression.RidgeObjective.plus;

import dev.triptych.core.minimizer.StopRule;
import dev.triptych.ml.regression.LossSums.Matrix;
import dev.triptych.ml.regression.RidgeObjective.Step;
import java.util.Arrays;
import java.util.function.UnaryOperator;
import java.util.stream.DoubleStream;
import org.jspecify.annotations.Nullable;

/**
 * Fits a generalized linear model by Newton's method with a line search. Each iteration solves one
 * weighted least-squares problem, with the observed curvature where that is safe and the expected
 * one elsewhere. It converges when a step changes no coefficient by more than {@code tol} standard
 * errors, which does not depend on any unit.
 *
 * <p>As in MLlib, the ridge penalty is multiplied by the sum of the working weights at the
 * solution.
 */
final class ReweightedLeastSquares {
  /** The squared relative precision of a linear predictor, with a margin. */
  private static final double PRECISION = 1e-24;

  /** A quasi-Newton step must on average divide the Newton decrement by this. */
  private static final double MIN_CONTRACTION = 3;

  private final Basis basis;
  private final Deviance deviance;
  private final StopRule stop;
  private final boolean reusesMatrix;

  private ReweightedLeastSquares(
      Basis basis, Deviance deviance, StopRule stop, boolean reusesMatrix) {
    this.basis = basis;
    this.deviance = deviance;
    this.stop = stop;
    this.reusesMatrix = reusesMatrix;
  }

  /**
   * Returns the optimum, or the best point found with a warning.
   *
   * @param reusesMatrix whether an iteration continues with BFGS steps, which need only gradients
   */
  static Estimate fit(
      RegressionRows rows,
      Deviance deviance,
      boolean hasIntercept,
      double regParam,
      StopRule stop,
      boolean reusesMatrix) {
    double[] ridge = new double[rows.numFeatures()];
    Arrays.fill(ridge, regParam);
    Basis basis = new Basis(rows, hasIntercept, regParam > 0, ridge);
    return new ReweightedLeastSquares(basis, deviance, stop, reusesMatrix).iterate();
  }

  private Estimate iterate() {
    Step step = start();
    DoubleStream.Builder objectives = DoubleStream.builder().add(step.end().loss());
    Matrix observed = deviance.isCanonical() ? Matrix.INFORMATION : Matrix.HESSIAN;
    for (int iteration = 0; ; iteration++) {
      boolean isLast = iteration == stop.maxIterations() || step.length() == 0;
      RidgeObjective objective = new RidgeObjective(basis, step.end().information());
      // Only the expected curvature repels every row from the boundary of the domain.
      LossSums here =
          objective.withMatrix(
              deviance, step.end(), isLast || step.leftDomain() ? Matrix.INFORMATION : observed);
      PivotedCholesky factor = objective.factor(here);
      if (factor.rank() < basis.rank() && here.kind() == Matrix.HESSIAN) {
        here = objective.withMatrix(deviance, here, Matrix.INFORMATION);
        factor = objective.factor(here);
      }
      double decrement = factor.inverseForm(objective.gradient(here));
      String warning = warning(here, factor, decrement, step);
      if (isLast) {
        return estimate(here, factor, objectives, warning);
      }

      objective = anticipated(here, factor);
      double[] newton = factor.solve(objective.gradient(here));
      if (decrement <= negligible(here)) {
        // The last step is too short to change the standard errors, but doubles the correct digits.
        Matrix missing = here.kind() == Matrix.HESSIAN ? Matrix.INFORMATION : Matrix.NONE;
        if (decrement > PRECISION * here.scale()) {
          here = objective.search(deviance, here, newton, missing).end();
        }
        if (missing != Matrix.NONE) {
          factor = objective.factor(objective.withMatrix(deviance, here, missing));
        }
        return estimate(here, factor, objectives.add(here.loss()), warning);
      }
      step =
          reusesMatrix
              ? quasiNewton(objective, here, factor::solve)
              : objective.search(deviance, here, newton, observed);
      objectives.add(step.end().loss());
    }
  }

  /** At a constant model, the Gram matrix is proportional to the information. */
  private Step start() {
    StartingPoint start = StartingPoint.of(basis, deviance);
    LossSums here = start.sums();
    if (reusesMatrix && stop.maxIterations() > 0) {
      double scale = basis.rows().labels().weightSum() / here.information();
      here =
          quasiNewton(
                  new RidgeObjective(basis, here.information()),
                  here,
                  gradient ->
                      plus(new double[gradient.length], scale, start.gram().solve(gradient)))
              .end();
    }
    return new Step(here, 1, deviance.needsPositivePredictor());
  }

  /** Returns the Newton decrement gᵀH⁻¹g at which the fit has converged. */
  private double negligible(LossSums at) {
    double dispersion = 2 * at.loss() / (double) basis.rows().labels().numRows();
    return Math.max(stop.tolerance() * stop.tolerance() * dispersion, PRECISION * at.scale());
  }

  /**
   * Returns the objective with the penalty that the next iterate will have. Using the current one
   * would converge only linearly.
   */
  private RidgeObjective anticipated(LossSums at, PivotedCholesky factor) {
    RidgeObjective current = new RidgeObjective(basis, at.information());
    double[] response = factor.solve(at.informationGradient());
    double feedback = 1 + dot(response, basis.ridgeGradient(at.point()));
    double change = -dot(response, current.gradient(at)) / Math.max(feedback, 0.1);
    double limit = at.information() / 2;
    return new RidgeObjective(basis, at.information() + Math.max(-limit, Math.min(change, limit)));
  }

  /** Takes Newton's step, and then BFGS steps for as long as they converge quickly. */
  private Step quasiNewton(
      RidgeObjective objective, LossSums start, UnaryOperator<double[]> inverse) {
    LossSums here = start;
    double[] gradient = objective.gradient(here);
    double[] direction = inverse.apply(gradient);
    double bound = dot(gradient, direction);
    Step step = objective.search(deviance, here, direction, Matrix.NONE);
    while (!step.leftDomain()) {
      double[] moved = plus(step.end().point(), -1, here.point());
      here = step.end();
      double[] change = plus(objective.gradient(here), -1, gradient);
      if (!(dot(moved, change) > 0)) {
        break;
      }
      inverse = updated(inverse, moved, change);
      gradient = objective.gradient(here);
      direction = inverse.apply(gradient);
      double decrement = dot(gradient, direction);
      // The margin covers the error of the approximate Hessian.
      if (!(decrement < bound && decrement > negligible(here) / 4)) {
        break;
      }
      bound /= MIN_CONTRACTION;
      Step next = objective.search(deviance, here, direction, Matrix.NONE);
      if (next.length() == 0) {
        break;
      }
      step = next;
    }
    return step;
  }

  /** Returns the BFGS update of an inverse Hessian. */
  private static UnaryOperator<double[]> updated(
      UnaryOperator<double[]> inverse, double[] moved, double[] change) {
    double curvature = dot(moved, change);
    return gradient -> {
      double along = dot(moved, gradient) / curvature;
      double[] rest = inverse.apply(plus(gradient, -along, change));
      return plus(rest, along - dot(change, rest) / curvature, moved);
    };
  }

  private @Nullable String warning(
      LossSums at, PivotedCholesky factor, double decrement, Step last) {
    boolean underflows = PRECISION * at.information() < Double.MIN_NORMAL;
    if (decrement <= negligible(at) && factor.rank() == basis.rank() && !underflows) {
      return null;
    } else if (last.leftDomain() && deviance.needsPositivePredictor()) {
      return "the fit has not converged, because the linear predictor of some rows is near 0, where their mean becomes invalid; use the log link";
    }
    String separation =
        "if features separate the labels, as a category with only zeros does, remove them or raise regParam";
    return last.length() == 0 || decrement <= negligible(at)
        ? "the rows do not determine some coefficients; " + separation
        : "the fit has not converged after maxIter = %s iterations; raise maxIter, or %s"
            .formatted(stop.maxIterations(), separation);
  }

  private Estimate estimate(
      LossSums at,
      PivotedCholesky factor,
      DoubleStream.Builder objectives,
      @Nullable String warning) {
    return new Estimate(
        basis.shortestCoefficients(at.point()),
        basis.variances(factor),
        objectives.build().toArray(),
        warning);
  }
}
