package dev.triptych.core.training;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.SparseBatcher;
import dev.triptych.core.data.SparseBatcher.SparseBatch;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.GradientStep.PartGradient;
import java.util.Arrays;

/** A part's gradient for the features that its rows store, so its size is that of the rows. */
final class CompactGradient implements PartGradient {
  private final Objective objective;
  private final Model model;
  private final int width;
  private final SparseBatcher batcher;
  private int[] features = {};
  private double[] used = {};
  private double[] gradient = {};

  CompactGradient(Objective objective) {
    this.objective = objective;
    this.model = objective.model();
    this.width = model.parametersPerFeature();
    this.batcher = new SparseBatcher(ExampleBlock.empty(model.numFeatures()));
  }

  @Override
  public void compute(BatchPart rows, double[] weights, double scale) {
    SparseBatch batch = batcher.batch(rows.numRows(), rows::forEach);
    // A network needs at least one input, even if the rows store nothing.
    features = batch.keys().length > 0 ? batch.keys() : new int[1];
    int numShared = model.numParameters() - model.numFeatureParameters();
    int length = features.length * width + numShared;
    if (used.length < length) {
      used = new double[(int) Math.min(model.numParameters(), 1.25 * length)];
      gradient = new double[used.length];
    }
    Arrays.fill(gradient, 0, length, 0);
    gather(weights);
    System.arraycopy(weights, model.numFeatureParameters(), used, length - numShared, numShared);
    objective.addCompactGradient(batch.rows(), features.length, used, scale, gradient);
  }

  private void gather(double[] weights) {
    for (int k = 0; k < features.length; k++) {
      System.arraycopy(weights, features[k] * width, used, k * width, width);
    }
  }

  @Override
  public void moveFeatures(int first, int end, double[] sum, long[] touched) {
    int found = Arrays.binarySearch(features, first);
    for (int k = found < 0 ? -found - 1 : found; k < features.length && features[k] < end; k++) {
      touched[features[k] >>> 6] |= 1L << features[k];
      Kernels.add(gradient, k * width, sum, features[k] * width, width);
    }
  }

  @Override
  public void moveShared(int from, int to, double[] sum) {
    int at = features.length * width + (from - model.numFeatureParameters());
    Kernels.axpy(1, gradient, at, sum, from, to - from);
  }

  @Override
  public int quantile(double share) {
    return features[(int) (share * features.length)];
  }
}
