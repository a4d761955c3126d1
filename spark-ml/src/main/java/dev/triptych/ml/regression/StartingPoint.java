package dev.triptych.ml.regression;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.ml.regression.LossSums.Matrix;

/**
 * Where a generalized linear fit starts: the constant model, or the regression of the linked labels
 * if that is better, as it is when they span many orders of magnitude.
 *
 * @param gram the Gram matrix of the basis, with the rows' own weights; may be sampled
 */
record StartingPoint(LossSums sums, PivotedCholesky gram) {
  private static final int MAX_FEASIBILITY_STEPS = 50;

  /** Also adapts the basis to the rows. */
  static StartingPoint of(Basis basis, Deviance deviance, int stride) {
    RegressionRows rows = basis.rows();
    double mean = deviance.constant(rows.labels());
    double target = deviance.link(mean);
    double offset = 0;
    if (rows.hasOffsets()) {
      offset =
          deviance.needsPositivePredictor()
              ? rows.columns().min(rows.numFeatures())
              : rows.columns().mean(rows.numFeatures());
    }
    Orthogonalization linked =
        Orthogonalization.sampled(
            basis,
            (label, predictor, terms) ->
                terms.setSquaredError(predictor - deviance.link(deviance.near(label, mean))),
            target - offset,
            stride);
    double[] constant = basis.constant(target - offset);
    LossSums best =
        better(basis, at(basis, deviance, constant), at(basis, deviance, linked.solution()));
    if (!basis.hasIntercept()) {
      RowLoss distance = (label, predictor, terms) -> terms.setSquaredError(predictor - target);
      double[] nearest =
          new Orthogonalization(at(basis, distance, constant), linked.factor()).solution();
      best = better(basis, at(basis, deviance, nearest), best);
    }
    if (!best.isFinite() && deviance.needsPositivePredictor()) {
      best = feasible(basis, deviance, target);
    }
    InvalidInputException.require(
        best.isFinite(),
        "link: found no coefficients that give every row a valid mean; %s",
        basis.hasIntercept()
            ? "check that the offsets are on the scale of the link, such as the logarithm of an exposure"
            : "set fitIntercept, or use the log link");
    return new StartingPoint(best, linked.factor());
  }

  private static LossSums at(Basis basis, RowLoss loss, double[] point) {
    return LossSums.at(basis, loss, point, Matrix.NONE, false);
  }

  private static LossSums better(Basis basis, LossSums first, LossSums second) {
    return objective(basis, second) < objective(basis, first) ? second : first;
  }

  private static double objective(Basis basis, LossSums sums) {
    return sums.isFinite()
        ? new RidgeObjective(basis, sums.information()).value(sums)
        : Double.POSITIVE_INFINITY;
  }

  /** Raises the smallest predictors by Newton steps on a logistic loss until all are positive. */
  private static LossSums feasible(Basis basis, Deviance deviance, double unit) {
    RowLoss logistic =
        (label, predictor, terms) -> {
          BinomialDeviance.LOGIT.evaluate(1, predictor / unit, terms);
          terms.set(terms.loss, terms.slope / unit, terms.curvature / (unit * unit));
        };
    RidgeObjective objective = new RidgeObjective(basis, 0);
    LossSums here = LossSums.at(basis, logistic, basis.constant(0), Matrix.HESSIAN, false);
    LossSums result = at(basis, deviance, here.point());
    for (int step = 0; step < MAX_FEASIBILITY_STEPS && !result.isFinite(); step++) {
      here = objective.withMatrix(logistic, here, Matrix.HESSIAN);
      double[] newton = objective.factor(here).solve(here.gradient());
      if (Kernels.dot(newton, 0, here.gradient(), 0, newton.length) < 1e-9 * here.loss()) {
        break;
      }
      here = objective.search(logistic, here, newton, Matrix.HESSIAN).end();
      result = at(basis, deviance, here.point());
    }
    return result;
  }
}
