package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.Softmax;
import dev.triptych.core.optimizer.AutoStepSize;
import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.optimizer.StepSize;
import dev.triptych.core.optimizer.StepSizeProbe;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.StepPlan;
import dev.triptych.core.training.RunSettings;
import dev.triptych.core.training.Steps;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What nobody should have to choose: the mini-batch and the step size of {@link
 * dev.triptych.core.optimizer.AveragedAdaGrad} for a problem. Chosen once, for all modes.
 *
 * @param batchSize examples per worker and mini-batch
 * @param stepSize α
 * @param scale what to multiply the features with first, see {@link Objective#ofScaledFeatures};
 *     null where they are of like size
 */
@SuppressWarnings("ArrayRecordComponent")
public record Tuning(int batchSize, double stepSize, double @Nullable [] scale) {
  /** Features are of unlike size when some are so many times as large as others. */
  private static final double UNLIKE = 10;

  private static final int MOST_SCALED = 1 << 14;
  private static final int MOST_SCALED_SPARSE = 1 << 9;

  /**
   * Tunes for the data as it is, on a sample: a Spark job, then some seconds at most in this
   * process.
   */
  public static Tuning withoutScaling(Objective objective, TrainingData data, long seed) {
    return of(objective, data, seed, false);
  }

  /**
   * Also chooses a {@link #scale} from the sample. Checkpoints of the first releases hold weights
   * in that scale, so the result must not change. New runs use {@link
   * dev.triptych.core.conditioning.Standardization}.
   */
  public static Tuning of(Objective objective, TrainingData data, long seed) {
    return of(objective, data, seed, true);
  }

  private static Tuning of(Objective objective, TrainingData data, long seed, boolean isLegacy) {
    double meanStored = (double) data.numStored() / data.numRows();
    List<ExampleBlock> parts = data.sample(DataSummary.sampledRows(meanStored, data.numWorkers()));
    ExampleBlock sample = ExampleBlock.concat(parts);
    double[] scale =
        isLegacy && canBeScaled(objective, data) ? scale(sample, objective.lambda()) : null;
    Objective toTrain = scale == null ? objective : objective.ofScaledFeatures(scale);
    if (scale != null) {
      sample = sample.scaleColumns(scale);
    }
    double first =
        AutoStepSize.of(
            "adagrad", 1, scale == null ? data.meanSquaredNorm() : meanStored, meanStored);
    double stepSize =
        isLegacy
            ? StepSizeProbe.find(toTrain, sample, first, seed)
            : StepSizeProbe.findWithoutSaturation(toTrain, sample, first, seed);
    return new Tuning(batchSize(data), stepSize, scale);
  }

  /**
   * Whether weights only occur in products with their feature, no L1 term knows another scale, and
   * dense gradients, which scaled features need, cost little.
   */
  private static boolean canBeScaled(Objective objective, TrainingData data) {
    boolean isDense = 4 * data.numStored() >= data.numRows() * data.numFeatures();
    return (objective.model() instanceof LinearModel || objective.model() instanceof Softmax)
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

  /** These steps for a run whose workers do them together. */
  public RunSettings synchronous(RunSettings run) {
    return steps(run, 1, stepSize, batchSize);
  }

  /**
   * These steps for a run with a parameter server. Each mini-batch costs a round trip to it, so
   * they are twice as large.
   *
   * @param numInFlight gradients that are computed at the same time and applied one after the other
   */
  public RunSettings asynchronous(RunSettings run, int numInFlight) {
    return steps(run, numInFlight, stepSize, Math.min(StepPlan.USUAL_BATCH, 2 * batchSize));
  }

  /**
   * These steps for a run by gossip.
   *
   * @param tracksGradients whether nodes step along a tracked gradient, which is less noisy than a
   *     mini-batch's, so that steps may be longer
   */
  public RunSettings gossip(RunSettings run, boolean tracksGradients) {
    return steps(run, 1, tracksGradients ? 2 * stepSize : stepSize, batchSize);
  }

  private static RunSettings steps(RunSettings run, int numInFlight, double alpha, int batchSize) {
    return run.with(
        new Steps(batchSize, StepSize.constant(alpha), AveragedAdaGrad.of(numInFlight)));
  }

  /** So many that a pass has 256 steps, between 4 and 128. */
  public static int batchSize(TrainingData data) {
    return StepPlan.smallBatch(data.numRows(), data.numWorkers());
  }
}
