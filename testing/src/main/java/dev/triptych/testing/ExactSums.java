package dev.triptych.testing;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.model.LinearModel;
import dev.triptych.core.model.Objective;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;

/**
 * A problem whose weights tell which gradients plain SGD has applied, in whatever order they came.
 * The loss is s·y, so that a gradient is the same at all weights; all numbers are small multiples
 * of powers of two, so that their sums are exact. One gradient too many, too few or of another step
 * changes the weights. Numbers of rows, batch sizes and step sizes have to be powers of two.
 */
public final class ExactSums {
  /** Features of an example; there is no intercept. */
  public static final int FEATURES = 6;

  private ExactSums() {}

  /** The mean of s·y, without a regularizer. */
  public static Objective objective() {
    return new Objective(new LinearModel(new ProductLoss(), FEATURES, false), 0);
  }

  /** The examples of each worker, drawn by seed. */
  public static List<ExampleBlock> blocks(long seed, int numWorkers, int rowsPerWorker) {
    SplittableRandom random = new SplittableRandom(seed);
    List<ExampleBlock> blocks = new ArrayList<>();
    for (int worker = 0; worker < numWorkers; worker++) {
      double[] labels = random.ints(rowsPerWorker, -7, 8).asDoubleStream().toArray();
      double[] values =
          random.ints((long) rowsPerWorker * FEATURES, -7, 8).asDoubleStream().toArray();
      blocks.add(ExampleBlock.dense(FEATURES, labels, values));
    }
    return blocks;
  }

  /**
   * The weights once the first mini-batches of every worker were applied, each once.
   *
   * @param seed of the mini-batches
   * @param numSteps by worker
   */
  public static double[] weights(
      List<ExampleBlock> blocks, int batchSize, long seed, double stepSize, long[] numSteps) {
    Objective objective = objective();
    double[] weights = new double[FEATURES];
    double[] gradient = new double[FEATURES];
    for (int worker = 0; worker < blocks.size(); worker++) {
      ExampleBlock block = blocks.get(worker);
      BatchSampler sampler = new BatchSampler(block.numRows(), batchSize, seed, worker);
      for (long step = 0; step < numSteps[worker]; step++) {
        int from = sampler.seek(step);
        objective.batchGradient(block, sampler.rows(), from, from + batchSize, weights, gradient);
        for (int j = 0; j < FEATURES; j++) {
          weights[j] -= stepSize * gradient[j];
        }
      }
    }
    return weights;
  }

  /** s·y. */
  private static final class ProductLoss implements Loss {
    private static final long serialVersionUID = 1L;

    @Override
    public String name() {
      return "product";
    }

    @Override
    public double value(double score, double label) {
      return score * label;
    }

    @Override
    public double derivative(double score, double label) {
      return label;
    }

    @Override
    public double curvatureBound() {
      return 0;
    }

    @Override
    public LabelKind labelKind() {
      return LabelKind.REAL;
    }
  }
}
