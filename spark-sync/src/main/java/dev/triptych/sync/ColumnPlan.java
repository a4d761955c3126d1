package dev.triptych.sync;

import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.spark.data.ColumnPartitions;
import dev.triptych.spark.data.TrainingData;
import java.io.Serializable;
import java.util.Arrays;

/**
 * What all workers of a model-parallel run share. Its size does not depend on the model's.
 *
 * @param whole the plan of the whole model, without per-feature penalties or a warm start
 * @param rowsPerBlock as in {@link ColumnPartitions#rowsPerBlock}
 * @param maxExamples per all-reduce
 */
@SuppressWarnings("ArrayRecordComponent")
record ColumnPlan(TrainingPlan whole, long[][] rowsPerBlock, int maxExamples)
    implements Serializable {
  private static final int MAX_SCORES = 1 << 18;

  /** The blocks behind one all-reduce stay in memory until it ends. */
  private static final double MAX_VALUES = 1 << 22;

  /** One worker's part of the objective and of the start; worker 0 has the intercepts. */
  @SuppressWarnings("ArrayRecordComponent")
  record Slice(Objective objective, double[] start) implements Serializable {
    static Slice of(Objective objective, InitialWeights start, int[] features, int worker) {
      Objective own = objective.restrictedTo(features);
      double[] weights = SparseWeights.restrict(start::at, features, objective.model());
      if (worker > 0) {
        Arrays.fill(weights, own.model().numFeatureParameters(), weights.length, 0);
      }
      return new Slice(own, weights);
    }
  }

  static ColumnPlan of(
      Objective objective, TrainingData data, SyncSettings settings, long[][] rowsPerBlock) {
    Objective plain = new Objective(objective.model(), objective.regularizer());
    double valuesPerRow = (double) data.numStored() / (double) data.numRows() / data.numWorkers();
    double maxExamples =
        Math.min(
            (double) MAX_SCORES / plain.model().parametersPerFeature(), MAX_VALUES / valuesPerRow);
    return new ColumnPlan(
        TrainingPlan.unprepared(plain, data, settings, objective.hasGivenStart()),
        rowsPerBlock,
        (int) Math.max(1, maxExamples));
  }

  Objective objective() {
    return whole.batches().objective();
  }
}
