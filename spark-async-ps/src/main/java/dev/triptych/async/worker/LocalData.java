package dev.triptych.async.worker;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.core.data.SparseBatcher;
import dev.triptych.core.data.SparseBatcher.SparseBatch;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.stealing.LeasedSteps;
import org.jspecify.annotations.Nullable;

/**
 * Makes {@link MiniBatch}es. A gradient may stand for H mini-batches of a stream in a row, all at
 * the same weights (gradient accumulation, see {@link
 * dev.triptych.async.worker.Traffic#pushEvery}): their mean is the mean over all their examples.
 *
 * @param pushEvery H ≥ 1
 */
public record LocalData(Objective objective, int pushEvery) {

  /**
   * Mini-batches whose gradients are of all parameters. Not thread-safe.
   *
   * @param scale of every gradient; 1 but for full local batches of unequal size
   * @param weights where the weights of every mini-batch belong
   */
  public LeasedSteps.Maker<MiniBatch> dense(double scale, double[] weights) {
    double[] gradient = new double[weights.length];
    return (batches, position, step) -> {
      return new MiniBatch(
          step,
          numExamples(batches),
          null,
          weights,
          () -> {
            objective.batchGradient(batches, position * pushEvery, pushEvery, weights, gradient);
            if (scale != 1) {
              for (int j = 0; j < gradient.length; j++) {
                gradient[j] *= scale;
              }
            }
            return gradient;
          });
    };
  }

  /**
   * Mini-batches whose gradients are of the parameters that the examples touch, and of the shared
   * ones. Not thread-safe.
   *
   * @param features behind the block's columns; null if column j is feature j
   * @param frequency by column
   */
  public LeasedSteps.Maker<MiniBatch> sparse(
      int @Nullable [] features, FeatureFrequency frequency) {
    SparseBatcher batcher =
        new SparseBatcher(
            ExampleBlock.empty(
                features == null ? objective.model().numFeatures() : features.length));
    boolean isSubset = features != null && features.length < objective.model().numFeatures();
    Objective ofColumns =
        features != null && isSubset && objective.isOfScaledFeatures()
            ? objective.restrictedTo(features)
            : objective;
    return (batches, position, step) -> {
      SparseBatch batch = batcher.batch(batches, position * pushEvery, pushEvery);
      int[] touched = batch.keys();
      if (features != null && isSubset) {
        touched = new int[touched.length];
        for (int k = 0; k < touched.length; k++) {
          touched[k] = features[batch.keys()[k]];
        }
      }
      int[] keys = SparseWeights.parameters(objective.model(), touched);
      double[] weights = new double[keys.length];
      return new MiniBatch(
          step,
          numExamples(batches),
          keys,
          weights,
          () -> {
            double[] gradient = new double[keys.length];
            ofColumns.sparseGradient(batch, frequency, weights, gradient);
            return gradient;
          });
    };
  }

  private int numExamples(BatchStream batches) {
    return Math.toIntExact(pushEvery * batches.batchSize());
  }
}
