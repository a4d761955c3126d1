package dev.triptych.ml.regression;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.linear.HessianPlan;
import dev.triptych.core.minimizer.StopRule;
import dev.triptych.core.plan.Choice;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.commons.lang3.ArrayUtils;

/** Rows for the direct solvers in this JVM, half in a dense block and half in a sparse one. */
final class LocalTable {
  static final StopRule DEFAULT_STOP = new StopRule(25, 1e-6);
  static final HessianPlan NEWTON = new HessianPlan(Choice.of(false, ""), 1);
  static final HessianPlan BFGS = new HessianPlan(Choice.of(true, ""), 2);

  final double[][] features;
  final double[] labels;
  final double[] weights;
  final double[] offsets;
  int numBands = 1;
  int numPasses;
  int numMatrixPasses;

  LocalTable(double[][] features, double[] labels) {
    this.features = features;
    this.labels = labels;
    weights = new double[labels.length];
    Arrays.fill(weights, 1);
    offsets = new double[labels.length];
  }

  RegressionRows rows() {
    int numFeatures = features[0].length;
    int width = numFeatures + (Arrays.stream(offsets).anyMatch(offset -> offset != 0) ? 1 : 0);
    FeatureStatistics columns = new FeatureStatistics(width);
    FeatureStatistics ofLabels = new FeatureStatistics(1);
    List<ExampleBlock> blocks = new ArrayList<>();
    for (int half = 0; half < 2; half++) {
      BlockBuilder builder = new BlockBuilder(width);
      for (int row = half; row < labels.length; row += 2) {
        double[] x = ArrayUtils.add(features[row], offsets[row]);
        int[] stored = IntStream.range(0, width).filter(j -> x[j] != 0).toArray();
        double[] values = Arrays.stream(stored).mapToDouble(j -> x[j]).toArray();
        builder.addSparse(labels[row], stored, values, stored.length);
        builder.weigh(weights[row]);
      }
      ExampleBlock block = half == 0 ? builder.drain().toDense() : builder.drain();
      blocks.add(block);
      columns.add(block);
      ofLabels.addLabels(block);
    }
    return new RegressionRows(
        numFeatures,
        columns,
        ofLabels,
        numBands,
        (derived, pass, length) -> {
          numPasses++;
          numMatrixPasses += length > 2 * numFeatures + 5 ? 1 : 0;
          return pass.over(derived, blocks.iterator());
        });
  }

  Estimate fit(Deviance deviance) {
    return ReweightedLeastSquares.fit(rows(), deviance, true, 0, DEFAULT_STOP, NEWTON);
  }

  Estimate leastSquares(boolean hasIntercept, double ridge) {
    return new LeastSquares(hasIntercept, 0, ridge, true, DEFAULT_STOP).fit(rows());
  }

  double[] predictors(Estimate estimate) {
    double[] predictors = new double[labels.length];
    Arrays.setAll(
        predictors,
        row ->
            RidgeObjective.dot(features[row], estimate.weights())
                + estimate.intercept()
                + offsets[row]);
    return predictors;
  }
}
