package dev.triptych.core.family.linear;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.kernel.Kernels;
import org.jspecify.annotations.Nullable;

/**
 * The loss and gradient of a {@link Softmax} over some rows of a block. It works on tiles of rows,
 * so that the exponentials of all their scores are one vectorized loop. Not thread-safe.
 */
final class SoftmaxPass {
  /** Two arrays of this length stay in the L1 cache. */
  private static final int SCORES_PER_TILE = 1024;

  private final Softmax model;
  private final int numClasses;
  private final ExampleBlock block;
  private final int @Nullable [] rows;
  private final double[] weights;

  /** Without {@code rows}, the positions given to {@link #run} are the rows themselves. */
  SoftmaxPass(Softmax model, ExampleBlock block, int @Nullable [] rows, double[] weights) {
    this.model = model;
    this.numClasses = model.numClasses();
    this.block = block;
    this.rows = rows;
    this.weights = weights;
  }

  /** Returns the weighted sum of the losses, and adds scale times its gradient if there is one. */
  double run(int from, int to, double scale, double @Nullable [] gradient) {
    int tileRows = Math.max(1, Math.min(to - from, SCORES_PER_TILE / numClasses));
    double[] scores = new double[tileRows * numClasses];
    double[] work = new double[scores.length];
    double[] labelScores = new double[tileRows];
    double lossSum = 0;
    for (int start = from; start < to; start += tileRows) {
      int count = Math.min(tileRows, to - start);
      for (int i = 0; i < count; i++) {
        labelScores[i] = shiftedScores(row(start + i), scores, i * numClasses);
      }
      Kernels.exp(scores, count * numClasses, work);
      for (int i = 0; i < count; i++) {
        int row = row(start + i);
        double sum = sum(scores, i * numClasses);
        lossSum += block.weight(row) * (Math.log(sum) - labelScores[i]);
        if (gradient != null) {
          addRow(row, scores, i * numClasses, sum, scale * block.weight(row), gradient);
        }
      }
    }
    return lossSum;
  }

  private int row(int position) {
    return rows == null ? position : rows[position];
  }

  /** Writes a row's scores minus the largest, and returns that of its label. */
  private double shiftedScores(int row, double[] scores, int at) {
    model.scores(block, row, weights, scores, at);
    double largest = scores[at + Softmax.largest(scores, at, numClasses)];
    for (int k = at; k < at + numClasses; k++) {
      scores[k] -= largest;
    }
    return scores[at + (int) block.label(row)];
  }

  private double sum(double[] values, int at) {
    double sum = 0;
    for (int k = at; k < at + numClasses; k++) {
      sum += values[k];
    }
    return sum;
  }

  /** Turns a row's exponentials into factor times the derivatives, and adds its gradient. */
  private void addRow(
      int row, double[] exponentials, int at, double sum, double factor, double[] gradient) {
    double share = factor / sum;
    for (int k = at; k < at + numClasses; k++) {
      exponentials[k] *= share;
    }
    exponentials[at + (int) block.label(row)] -= factor;
    block.addOuter(row, exponentials, at, numClasses, gradient);
    if (model.hasIntercepts()) {
      Kernels.axpy(1, exponentials, at, gradient, model.numPenalized(), numClasses);
    }
  }
}
