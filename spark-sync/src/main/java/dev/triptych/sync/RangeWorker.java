package dev.triptych.sync;

import dev.triptych.core.data.FeatureMoments;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** One worker of sharded L-BFGS, which has whole rows and the slice of a range of the features. */
final class RangeWorker extends SliceWorker {
  private final ShardedGradient gradient;
  private final FeatureMoments moments;
  private final double scale;

  private RangeWorker(
      TrainingPlan plan,
      ColumnPlan.Slice slice,
      ShardedGradient gradient,
      FeatureMoments moments,
      ColumnPeers peers,
      int worker) {
    super(plan, slice, peers, worker);
    this.gradient = gradient;
    this.moments = moments;
    this.scale = 1.0 / (double) plan.numRows();
  }

  /** Computes the moments together with all other workers. See {@link ShardedTrainer}. */
  static RangeWorker of(
      TrainingPlan plan,
      ShardedGradient gradient,
      boolean standardizes,
      SparseWeights start,
      ColumnPeers peers,
      int worker) {
    FeatureMoments moments = gradient.moments();
    Objective whole = plan.batches().objective();
    Objective own = whole.restrictedTo(gradient.features());
    if (standardizes) {
      own =
          own.ofScaledFeatures(
                  IntStream.range(0, moments.numFeatures())
                      .mapToDouble(moments::standardDeviation)
                      .map(deviation -> deviation == 0 ? 1 : deviation)
                      .toArray())
              .withoutUnusedScale();
    }
    double[] weights = SparseWeights.restrict(start::get, gradient.features(), whole.model());
    clearConstants(weights, moments, whole.model());
    if (worker > 0) {
      Arrays.fill(weights, own.model().numFeatureParameters(), weights.length, 0);
    }
    return new RangeWorker(
        plan, new ColumnPlan.Slice(own, weights), gradient, moments, peers, worker);
  }

  private static void clearConstants(double[] slice, FeatureMoments moments, Model model) {
    int width = model.parametersPerFeature();
    for (int k = 0; k < moments.numFeatures(); k++) {
      if (moments.standardDeviation(k) == 0) {
        Arrays.fill(slice, k * width, (k + 1) * width, 0);
      }
    }
  }

  @Override
  FeatureMoments moments() {
    return moments;
  }

  @Override
  double pass(double[] weights, double @Nullable [] into) {
    double[] own = into == null ? new double[weights.length] : into;
    double loss = gradient.pass(weights, scale, own);
    clearConstants(own, moments, model);
    return loss;
  }
}
