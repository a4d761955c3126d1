package dev.triptych.ml.regression;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.LeastSquaresSums;
import java.util.Arrays;
import org.apache.spark.ml.optim.WeightedLeastSquares;
import org.apache.spark.ml.optim.WeightedLeastSquaresModel;
import org.apache.spark.ml.regression.GeneralizedLinearRegression.FamilyAndLink;
import org.apache.spark.ml.regression.GeneralizedLinearRegression.FamilyAndLink$;

/**
 * The result of iteratively reweighted least squares (Green 1984). It has the iterates of MLlib's,
 * so the two also agree if {@code maxIter} ends them early.
 */
record ReweightedLeastSquares(WeightedLeastSquaresModel model, int numIterations) {

  /** Runs one Spark job for the start, and one for each iteration. */
  static ReweightedLeastSquares fit(
      GeneralizedLinearRegression params, NormalEquationsFit equations) {
    FamilyAndLink distribution = FamilyAndLink$.MODULE$.apply(params);
    int numFeatures = equations.numFeatures();
    WeightedLeastSquaresModel model =
        equations.solve(
            solver(params, true),
            (block, sums) -> addStart(distribution, numFeatures, block, sums));
    if (distribution.family().name().equals("gaussian")
        && distribution.link().name().equals("identity")) {
      return new ReweightedLeastSquares(model, 1);
    }
    int iterations = 0;
    for (boolean hasConverged = false;
        !hasConverged && iterations < params.getMaxIter();
        iterations++) {
      WeightedLeastSquaresModel previous = model;
      model =
          equations.solve(
              solver(params, false),
              (block, sums) -> addWorking(distribution, previous, block, sums));
      hasConverged = distance(previous, model) < params.getTol();
    }
    return new ReweightedLeastSquares(model, iterations);
  }

  private static WeightedLeastSquares solver(
      GeneralizedLinearRegression params, boolean standardizes) {
    return new WeightedLeastSquares(
        params.getFitIntercept(),
        params.getRegParam(),
        0,
        standardizes,
        standardizes,
        WeightedLeastSquares.Auto$.MODULE$,
        WeightedLeastSquares.$lessinit$greater$default$7(),
        WeightedLeastSquares.$lessinit$greater$default$8());
  }

  private static void addStart(
      FamilyAndLink distribution, int numFeatures, ExampleBlock block, LeastSquaresSums sums) {
    for (int row = 0; row < block.numRows(); row++) {
      double mean = distribution.family().initialize(block.label(row), block.weight(row));
      sums.add(
          block,
          row,
          distribution.predict(mean) - offset(block, row, numFeatures),
          block.weight(row));
    }
  }

  /** Adds the working responses and weights of a model. */
  private static void addWorking(
      FamilyAndLink distribution,
      WeightedLeastSquaresModel model,
      ExampleBlock block,
      LeastSquaresSums sums) {
    int numFeatures = model.coefficients().size();
    double[] coefficients = Arrays.copyOf(model.coefficients().values(), numFeatures + 1);
    for (int row = 0; row < block.numRows(); row++) {
      double score = block.dot(row, coefficients) + model.intercept();
      double mean = distribution.fitted(score + offset(block, row, numFeatures));
      double slope = distribution.link().deriv(mean);
      sums.add(
          block,
          row,
          score + (block.label(row) - mean) * slope,
          block.weight(row) / (slope * slope * distribution.family().variance(mean)));
    }
  }

  private static double offset(ExampleBlock block, int row, int numFeatures) {
    int last = block.rowLength(row) - 1;
    return last >= 0 && block.columnAt(row, last) == numFeatures ? block.valueAt(row, last) : 0;
  }

  private static double distance(WeightedLeastSquaresModel a, WeightedLeastSquaresModel b) {
    double largest = Math.abs(a.intercept() - b.intercept());
    for (int j = 0; j < a.coefficients().size(); j++) {
      largest = Math.max(largest, Math.abs(a.coefficients().apply(j) - b.coefficients().apply(j)));
    }
    return largest;
  }
}
