package dev.triptych.ml.regression;

import static dev.triptych.ml.regression.RidgeObjective.dot;
import static dev.triptych.ml.regression.RidgeObjective.plus;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.family.linear.HessianPlan;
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
 * one elsewhere. Neither its steps nor its tolerance depend on any unit.
 *
 * <p>As in MLlib, the ridge penalty is multiplied by the sum of the working weights at the
 * solution.
 */
final class ReweightedLeastSquares {
  /** The squared relative precision of a linear predictor, with a margin. */
  private static final double PRECISION = 1e-24;

  /** A quasi-Newton step must on average divide the Newton decrement by this. */
  private static final double MIN_CONTRACTION = 3;

  /** The weakest barrier, relative to the mean label. */
  private static final double MIN_BARRIER = 1e-8;

  private static final String AT_BOUNDARY =
      "the fit has not converged, because the linear predictor of some rows is near 0, where their mean becomes invalid; use the log link, or raise maxIter";

  private final Basis basis;
  private final Deviance deviance;
  private final StopRule stop;
  private final HessianPlan plan;
  private double[] latest = {};

  private ReweightedLeastSquares(Basis basis, Deviance deviance, StopRule stop, HessianPlan plan) {
    this.basis = basis;
    this.deviance = deviance;
    this.stop = stop;
    this.plan = plan;
  }

  /** Returns the optimum, or the best point found with a warning. */
  static Estimate fit(
      RegressionRows rows,
      Deviance deviance,
      boolean hasIntercept,
      double regParam,
      StopRule stop,
      HessianPlan plan) {
    double[] ridge = new double[rows.numFeatures()];
    Arrays.fill(ridge, regParam);
    Basis basis = new Basis(rows, hasIntercept, regParam > 0, ridge);
    ReweightedLeastSquares solver = new ReweightedLeastSquares(basis, deviance, stop, plan);
    Estimate estimate = solver.iterate(solver.start());
    return AT_BOUNDARY.equals(estimate.warning()) && stop.maxIterations() > 0
        ? solver.alongBarrier()
        : estimate;
  }

  /**
   * Finds an optimum at which some means are 0. Newton's method stalls at the first such row, so it
   * follows a barrier that weakens (Boyd and Vandenberghe, Convex Optimization, section 11.3).
   */
  private Estimate alongBarrier() {
    double mean = deviance.constant(basis.rows().labels());
    double[] point = null;
    for (double share = 0.1; ; share /= 10) {
      Deviance inside = deviance.withBarrier(share * mean);
      ReweightedLeastSquares solver = new ReweightedLeastSquares(basis, inside, stop, plan);
      Estimate estimate =
          solver.iterate(
              point == null
                  ? solver.start()
                  : new Step(
                      LossSums.at(basis, inside, point, Matrix.INFORMATION, basis.hasRidge()),
                      1,
                      false));
      point = solver.latest;
      if (share <= MIN_BARRIER || inside.equals(deviance)) {
        InvalidInputException.require(!AT_BOUNDARY.equals(estimate.warning()), AT_BOUNDARY);
        return estimate;
      }
    }
  }

  private Estimate iterate(Step first) {
    Step step = first;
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
      double[] gradient = objective.gradient(here);
      boolean hasConverged = isNegligible(here, gradient, factor.solve(gradient), stop.tolerance());
      String warning = warning(here, factor, hasConverged, step);
      if (isLast) {
        return estimate(here.point(), factor, objectives, warning);
      }

      objective = anticipated(here, factor);
      double[] newton = factor.solve(objective.gradient(here));
      if (hasConverged) {
        return finish(objective, here, factor, newton, objectives.add(here.loss()), warning);
      }
      step =
          plan.isReused().value()
              ? quasiNewton(objective, here, factor::solve)
              : objective.search(deviance, here, newton, observed);
      objectives.add(step.end().loss());
    }
  }

  /** At a constant model, the Gram matrix is proportional to the information. */
  private Step start() {
    StartingPoint start = StartingPoint.of(basis, deviance, plan.stride());
    LossSums here = start.sums();
    if (plan.isReused().value() && stop.maxIterations() > 0) {
      double scale = basis.rows().labels().weightSum() / here.information();
      Step step =
          quasiNewton(
              new RidgeObjective(basis, here.information()),
              here,
              gradient -> plus(new double[gradient.length], scale, start.gram().solve(gradient)));
      if (step.length() > 0) {
        return step;
      }
    }
    return new Step(here, 1, deviance.needsPositivePredictor());
  }

  /**
   * Returns true if a Newton step is within the tolerance relative to the linear predictor, or to
   * the standard errors. The latter also works where the terms of the predictor cancel.
   */
  private boolean isNegligible(LossSums at, double[] gradient, double[] step, double tolerance) {
    double unit = deviance.isLogarithmic() ? 1 : Math.sqrt(at.scale() / at.information());
    double dispersion = 2 * at.loss() / (double) basis.rows().labels().numRows();
    return basis.rows().largestTerm(basis.coefficients(step)) <= tolerance * unit
        || dot(gradient, step)
            <= Math.max(tolerance * tolerance * dispersion, PRECISION * at.scale());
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
      // The margin covers the error of the approximate Hessian.
      if (!(dot(gradient, direction) < bound)
          || isNegligible(here, gradient, direction, stop.tolerance() / 2)) {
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
      LossSums at, PivotedCholesky factor, boolean hasConverged, Step last) {
    boolean underflows = PRECISION * at.information() < Double.MIN_NORMAL;
    if (hasConverged && factor.rank() == basis.rank() && !underflows) {
      return null;
    } else if (last.leftDomain() && deviance.needsPositivePredictor()) {
      return AT_BOUNDARY;
    }
    String separation =
        "if features separate the labels, as a category with only zeros does, remove them or raise regParam";
    return last.length() == 0 || hasConverged
        ? "the rows do not determine some coefficients; " + separation
        : "the fit has not converged after maxIter = %s iterations; raise maxIter, or %s"
            .formatted(stop.maxIterations(), separation);
  }

  /** Takes the last step, which is too short to change the standard errors. */
  private Estimate finish(
      RidgeObjective objective,
      LossSums at,
      PivotedCholesky factor,
      double[] newton,
      DoubleStream.Builder objectives,
      @Nullable String warning) {
    boolean hasInformation = at.kind() == Matrix.INFORMATION;
    boolean isSafe =
        warning == null && !deviance.needsPositivePredictor() && objective.isBelowNoise(at, newton);
    if (hasInformation && isSafe) {
      return estimate(plus(at.point(), -1, newton), factor, objectives, null);
    }
    LossSums end =
        dot(objective.gradient(at), newton) > PRECISION * at.scale()
            ? objective
                .search(deviance, at, newton, hasInformation ? Matrix.NONE : Matrix.INFORMATION)
                .end()
            : at;
    return estimate(
        end.point(),
        hasInformation
            ? factor
            : objective.factor(objective.withMatrix(deviance, end, Matrix.INFORMATION)),
        objectives,
        warning);
  }

  private Estimate estimate(
      double[] point,
      PivotedCholesky factor,
      DoubleStream.Builder objectives,
      @Nullable String warning) {
    latest = point;
    return new Estimate(
        basis.shortestCoefficients(point),
        basis.variances(factor),
        objectives.build().toArray(),
        warning);
  }
}
