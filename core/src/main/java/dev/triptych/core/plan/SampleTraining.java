package dev.triptych.core.plan;

import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.core.data.SparseBatcher;
import dev.triptych.core.data.SparseBatcher.SparseBatch;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.model.SparseWeights;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.OptimizerState;
import dev.triptych.core.optimizer.StepSize;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Short mini-batch trainings on a few rows in one thread, all from the same start. Deterministic.
 */
final class SampleTraining {
  /** Up to this width, scaled features are trained with dense gradients. */
  private static final int MAX_DENSE_SCALED = 1 << 14;

  private final Objective objective;
  private final ExampleBlock rows;
  // Of sparse rows only those features that they store; null where gradients are dense.
  private final @Nullable CompactBlock compact;
  private final Model model;
  private final double[] start;
  private final long seed;

  SampleTraining(Objective objective, ExampleBlock rows, long seed) {
    boolean isNarrowAndScaled =
        objective.isOfScaledFeatures() && rows.numFeatures() <= MAX_DENSE_SCALED;
    this.compact = rows.isDense() || isNarrowAndScaled ? null : CompactBlock.of(rows);
    this.rows = compact == null ? rows : compact.rows();
    this.model = objective.model().withNumFeatures(this.rows.numFeatures());
    this.objective = compact == null ? objective : objective.restrictedTo(compact.features());
    InitialWeights initial = objective.initialWeights(seed);
    int[] features =
        compact == null ? IntStream.range(0, rows.numFeatures()).toArray() : compact.features();
    this.start =
        initial.areZero()
            ? new double[model.numParameters()]
            : SparseWeights.restrict(initial::at, features, objective.model());
    this.seed = seed;
  }

  /** Returns the objective over the columns of {@link #rows}. */
  Objective objective() {
    return objective;
  }

  /** Returns the given rows, without the columns that none of them stores. */
  ExampleBlock rows() {
    return rows;
  }

  /** Returns the averaged weights after some passes over these rows. */
  double[] train(int[] used, Optimizer optimizer, int batchSize, StepSize stepSize, int numPasses) {
    OptimizerState state = optimizer.newState(start.length);
    double[] weights = start.clone();
    SplittableRandom random = new SplittableRandom(seed);
    int[] order = new int[used.length];
    for (int pass = 0; pass < numPasses; pass++) {
      for (int i = 0; i < used.length; i++) {
        int other = random.nextInt(i + 1);
        order[i] = order[other];
        order[other] = used[i];
      }
      pass(order, Math.min(batchSize, used.length), weights, stepSize.at(pass), optimizer, state);
    }
    optimizer.average(weights, state.second(), state.numUpdates());
    return weights;
  }

  private void pass(
      int[] order,
      int batch,
      double[] weights,
      double stepSize,
      Optimizer optimizer,
      OptimizerState state) {
    if (compact == null) {
      double[] gradient = new double[weights.length];
      for (int from = 0; from + batch <= order.length; from += batch) {
        objective.batchGradient(rows, order, from, from + batch, weights, gradient);
        optimizer.apply(weights, gradient, stepSize, state);
      }
      return;
    }
    SparseBatcher batcher = new SparseBatcher(rows);
    for (int from = 0; from + batch <= order.length; from += batch) {
      SparseBatch touched = batcher.batch(order, from, from + batch);
      step(touched, compact.frequency(), weights, stepSize, optimizer, state);
    }
  }

  private void step(
      SparseBatch batch,
      FeatureFrequency frequency,
      double[] weights,
      double stepSize,
      Optimizer optimizer,
      OptimizerState state) {
    int[] positions = SparseWeights.parameters(model, batch.keys());
    double[] touched = new double[positions.length];
    for (int k = 0; k < touched.length; k++) {
      touched[k] = weights[positions[k]];
    }
    double[] gradient = new double[positions.length];
    objective.sparseGradient(batch, frequency, touched, gradient);
    optimizer.applySparse(weights, positions, gradient, stepSize, state);
  }
}
