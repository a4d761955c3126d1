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
import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.optimizer.OptimizerState;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the step size of {@link AveragedAdaGrad} by trying: short trainings on a sample, from the
 * same start, with a step size that is doubled or halved as long as the sample's objective at the
 * averaged weights falls (cf. Attia, Koren, How free is parameter-free stochastic optimization?,
 * ICML 2024). Deterministic and pure.
 */
final class StepSizeProbe {
  /** Rows that are worth sampling; more bring nothing. */
  static final int ROWS = 2048;

  /** Over the sample, in each training. */
  static final int PASSES = 2;

  private static final int BATCH = 8;
  private static final int MOST_DOUBLINGS = 40;

  /** Up to this width, scaled features are probed with dense gradients. */
  private static final int MAX_DENSE_SCALED = 1 << 14;

  private final Objective objective;
  private final ExampleBlock rows;
  // Of sparse rows only those features that they store; null where gradients are dense.
  private final @Nullable CompactBlock compact;
  private final Model model;
  private final double[] start;
  private final long seed;

  private StepSizeProbe(Objective objective, ExampleBlock rows, long seed) {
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

  /**
   * The step size to train with.
   *
   * @param rows a sample of the examples, at most {@link #ROWS} of them are worth it
   * @param first the step size to try first
   * @param lowEnough an objective that ends the search
   */
  static double find(
      Objective objective, ExampleBlock rows, double first, long seed, double lowEnough) {
    StepSizeProbe probe = new StepSizeProbe(objective, rows, seed);
    double lowest = probe.objectiveAfter(first);
    double best = first;
    for (double factor : new double[] {2, 0.5}) {
      for (int k = 0; k < MOST_DOUBLINGS && lowest > lowEnough; k++) {
        double value = probe.objectiveAfter(best * factor);
        if (!(value < lowest)) {
          break;
        }
        lowest = value;
        best *= factor;
      }
      if (best != first) {
        break;
      }
    }
    return best;
  }

  /** F on the sample at the averaged weights after a training; infinite if it diverged. */
  private double objectiveAfter(double stepSize) {
    AveragedAdaGrad optimizer = AveragedAdaGrad.of(1);
    OptimizerState state = optimizer.newState(start.length);
    double[] weights = start.clone();
    SplittableRandom random = new SplittableRandom(seed);
    int numRows = rows.numRows();
    int batch = Math.min(BATCH, numRows);
    int[] order = new int[numRows];
    for (int pass = 0; pass < PASSES; pass++) {
      for (int i = 0; i < numRows; i++) {
        int other = random.nextInt(i + 1);
        order[i] = order[other];
        order[other] = i;
      }
      pass(order, batch, weights, stepSize, optimizer, state);
    }
    optimizer.average(weights, state.second(), state.numUpdates());
    double value = objective.value(model.lossSum(rows, weights), numRows, weights);
    return Double.isFinite(value) ? value : Double.POSITIVE_INFINITY;
  }

  private void pass(
      int[] order,
      int batch,
      double[] weights,
      double stepSize,
      AveragedAdaGrad optimizer,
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
      AveragedAdaGrad optimizer,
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
