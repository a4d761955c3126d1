package dev.triptych.async.worker;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.core.data.SparseBatch;
import dev.triptych.core.data.SparseBatcher;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * The examples of one worker, cut into {@link MiniBatch}es. A gradient may stand for H mini-batches
 * of the sampler in a row, all at the same weights (gradient accumulation, see {@link
 * dev.triptych.async.worker.Traffic#pushEvery}): their mean is the mean over all their examples.
 *
 * @param pushEvery H ≥ 1
 */
public record LocalData(Objective objective, BatchStream batches, int pushEvery) {

  /**
   * Mini-batches by step whose gradients are of all parameters. Not thread-safe.
   *
   * @param scale of every gradient; 1 but for full local batches of unequal size
   * @param weights where the weights of every mini-batch belong
   */
  public LongFunction<MiniBatch> dense(double scale, double[] weights) {
    double[] gradient = new double[weights.length];
    return step -> {
      return new MiniBatch(
          step,
          numExamples(),
          null,
          weights,
          () -> {
            objective.batchGradient(batches, step * pushEvery, pushEvery, weights, gradient);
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
   * Mini-batches by step whose gradients are of the parameters that the examples touch, and of the
   * shared ones. Not thread-safe.
   *
   * @param features behind the block's columns; null if column j is feature j
   * @param frequency by column
   */
  public LongFunction<MiniBatch> sparse(int @Nullable [] features, FeatureFrequency frequency) {
    SparseBatcher batcher =
        new SparseBatcher(
            ExampleBlock.empty(
                features == null ? objective.model().numFeatures() : features.length));
    Objective ofColumns =
        features != null && objective.isOfScaledFeatures()
            ? objective.restrictedTo(features)
            : objective;
    return step -> {
      SparseBatch batch = batcher.batch(batches, step * pushEvery, pushEvery);
      int[] touched = batch.keys();
      if (features != null && features.length < objective.model().numFeatures()) {
        touched = new int[touched.length];
        for (int k = 0; k < touched.length; k++) {
          touched[k] = features[batch.keys()[k]];
        }
      }
      int[] keys = SparseWeights.parameters(objective.model(), touched);
      double[] weights = new double[keys.length];
      return new MiniBatch(
          step,
          numExamples(),
          keys,
          weights,
          () -> {
            double[] gradient = new double[keys.length];
            ofColumns.sparseGradient(batch, frequency, weights, gradient);
            return gradient;
          });
    };
  }

  private int numExamples() {
    return Math.toIntExact(pushEvery * batches.batchSize());
  }
}
