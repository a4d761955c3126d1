package dev.triptych.async.worker;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Regularizer;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.OptimizerState;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One array of weights, with its optimizer's state, that all workers of a process read and write
 * (Niu, Recht, Ré, Wright: Hogwild!, NIPS 2011). <b>Racy by design</b>: these are plain arrays, and
 * nothing orders what threads do to them. When two threads change a weight at the same time, one of
 * the two changes may be lost; a reader may see some of another's update and not the rest. The
 * paper shows that sparse problems converge all the same.
 *
 * <p>What the memory model leaves: each element is one of the values that were written to it (a
 * {@code double} may be torn by the letter of JLS 17.7, but is not on a 64-bit machine), and what a
 * worker wrote is seen by whoever reads its count of steps afterwards. Whoever wants no races holds
 * a lock around each call.
 */
public final class SharedWeights {
  /** Names of the optimizers whose state bears races as weights do. */
  public static final List<String> OPTIMIZERS = List.of("sgd", "adagrad");

  private final double[] weights;
  private final Optimizer optimizer;
  private final OptimizerState state;

  /**
   * @param initial not copied
   */
  public SharedWeights(double[] initial, Optimizer optimizer) {
    this.weights = initial;
    this.optimizer = optimizer;
    this.state = optimizer.newState(initial.length);
  }

  /** The live weights. */
  public double[] live() {
    return weights;
  }

  /**
   * Reads some weights, or all.
   *
   * @param keys null for all
   * @param into receives them in the order of the keys
   */
  public void read(int @Nullable [] keys, double[] into) {
    if (keys == null) {
      System.arraycopy(weights, 0, into, 0, weights.length);
    } else {
      for (int k = 0; k < keys.length; k++) {
        into[k] = weights[keys[k]];
      }
    }
  }

  /** w ← w − αg, or what the optimizer makes of it. */
  public void apply(int @Nullable [] keys, double[] gradient, double stepSize) {
    if (keys == null) {
      optimizer.apply(weights, gradient, stepSize, state);
    } else {
      optimizer.applySparse(weights, keys, gradient, stepSize, state);
    }
  }

  /**
   * Hogwild as in the paper: one example at a time, straight on the shared weights, nothing copied.
   * For linear models on rows of ones and plain SGD, where it takes half the time of mini-batches
   * of one, with the same bits.
   *
   * @param sampler of mini-batches of one
   * @param weights {@link SharedWeights#live}
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record SingleExamples(
      LinearModel model,
      Regularizer regularizer,
      ExampleBlock block,
      BatchStream sampler,
      double[] weights,
      FeatureFrequency frequency) {
    /** The example of a worker's step. */
    public int row(long step) {
      return sampler.row(step);
    }

    /** The derivative of an example's loss: the gradient of every weight that its row touches. */
    public double derivative(int row) {
      double score = model.score(block, row, weights);
      return block.weight(row) * model.loss().derivative(score, block.label(row));
    }

    /** Changes the weights by an example's gradient. */
    public void apply(int row, double derivative, double stepSize) {
      if (regularizer.isNone()) {
        block.addRow(row, -(stepSize * derivative), weights);
      } else {
        int length = block.rowLength(row);
        for (int k = 0; k < length; k++) {
          int column = block.columnAt(row, k);
          double penalty = regularizer.slope(weights[column]) * frequency.inverse(column);
          weights[column] -= stepSize * (derivative + penalty);
        }
      }
      if (model.hasIntercepts()) {
        weights[model.numFeatures()] -= stepSize * derivative;
      }
    }
  }
}
