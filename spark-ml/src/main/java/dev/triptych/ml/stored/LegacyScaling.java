package dev.triptych.ml.stored;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Standardizable;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.spark.data.TrainingData;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The scaling of features in which the checkpoints of the first releases hold their weights. */
final class LegacyScaling {
  /** Features are of unlike size when some are so many times as large as others. */
  private static final double UNLIKE = 10;

  private static final int MOST_SCALED = 1 << 14;
  private static final int MOST_SCALED_SPARSE = 1 << 9;

  private LegacyScaling() {}

  /**
   * Returns the factors of the features from a sample, or null if they were not scaled. The result
   * must not change.
   */
  static double @Nullable [] ofLinearModel(Objective objective, TrainingData data) {
    if (!canBeScaled(objective, data)) {
      return null;
    }
    double meanStored = (double) data.numStored() / data.numRows();
    List<ExampleBlock> parts = data.sample(DataSummary.sampledRows(meanStored, data.numWorkers()));
    return scale(ExampleBlock.concat(parts), objective.lambda());
  }

  /** Returns the feature values 1/√n_j through which an L2 penalty on ratings was weighted. */
  static double[] ofRatings(TrainingData data) {
    double[] factors = new double[data.numFeatures()];
    FeatureFrequency frequency = data.collectedFrequency();
    Arrays.setAll(factors, j -> 1 / Math.sqrt(Math.max(1, frequency.count(j))));
    return factors;
  }

  /**
   * Whether weights only occur in products with their feature, no L1 term knows another scale, and
   * dense gradients, which scaled features need, cost little.
   */
  private static boolean canBeScaled(Objective objective, TrainingData data) {
    boolean isDense = 4 * data.numStored() >= data.numRows() * data.numFeatures();
    return objective.model() instanceof Standardizable known
        && known.isAffine()
        && objective.regularizer().l1() == 0
        && data.numFeatures() <= (isDense ? MOST_SCALED : MOST_SCALED_SPARSE);
  }

  /**
   * s_j = 1/√(mean of the stored x_j² + 4λ): AdaGrad's steps do not depend on a gradient's size, so
   * features of very unlike size would need steps of unlike size. Null where they are alike.
   */
  private static double @Nullable [] scale(ExampleBlock sample, double lambda) {
    int numFeatures = sample.numFeatures();
    double[] squares = new double[numFeatures];
    int[] counts = new int[numFeatures];
    for (int r = 0; r < sample.numRows(); r++) {
      for (int k = 0; k < sample.rowLength(r); k++) {
        double x = sample.valueAt(r, k);
        squares[sample.columnAt(r, k)] += x * x;
        counts[sample.columnAt(r, k)] += x == 0 ? 0 : 1;
      }
    }
    double[] scale = new double[numFeatures];
    double smallest = Double.POSITIVE_INFINITY;
    double largest = 0;
    for (int j = 0; j < numFeatures; j++) {
      if (counts[j] > 0) {
        scale[j] = 1 / Math.sqrt(squares[j] / counts[j] + 4 * lambda);
        smallest = Math.min(smallest, scale[j]);
        largest = Math.max(largest, scale[j]);
      }
    }
    if (!(largest > UNLIKE * smallest)) {
      return null;
    }
    for (int j = 0; j < numFeatures; j++) {
      scale[j] = counts[j] > 0 ? scale[j] : smallest;
    }
    return scale;
  }
}
