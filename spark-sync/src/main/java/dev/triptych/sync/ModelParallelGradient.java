package dev.triptych.sync;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.minimizer.Reduction;
import dev.triptych.core.model.AffineScores;
import dev.triptych.core.model.Model;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Model parallelism (Zhang et al., ColumnSGD, ICDE 2020). Worker k holds some columns x_k of every
 * example, and their weights w_k. For a batch of examples:
 *
 * <pre>
 *   score           s_k ← x_k · w_k      on the worker's own columns
 *   all-reduce      s   ← Σ_k s_k        one number per example and class
 *   differentiate   r   ← ∂ℓ(s, y)/∂s    the same on every worker
 *   accumulate      g_k ← Σ r x_k        the gradient of the worker's own weights
 * </pre>
 *
 * Weights and gradients never leave their worker, which applies the optimizer to its slice.
 */
final class ModelParallelGradient {
  private final AffineScores model;
  private final Reduction peers;
  private final double[] weights;
  private final double @Nullable [] gradient;
  private final int maxExamples;
  private final List<Examples> batch = new ArrayList<>();
  private int size;
  private double loss;

  @SuppressWarnings("ArrayRecordComponent")
  private record Examples(ExampleBlock block, int[] rows, double scale) {}

  /**
   * Starts a sum over examples.
   *
   * @param gradient is added to; null computes only the loss
   * @param maxExamples per all-reduce, which bounds the memory of a full pass
   */
  ModelParallelGradient(
      Model slice,
      Reduction peers,
      double[] weights,
      double @Nullable [] gradient,
      int maxExamples) {
    this.model = new AffineScores(slice);
    this.peers = peers;
    this.weights = weights;
    this.gradient = gradient;
    this.maxExamples = maxExamples;
  }

  /** Adds {@code rows[from..to)} with a factor. Every worker must add the same examples. */
  void add(ExampleBlock block, int[] rows, int from, int to, double scale) {
    for (int next = from; next < to; ) {
      int count = Math.min(to - next, maxExamples - size);
      batch.add(new Examples(block, Arrays.copyOfRange(rows, next, next + count), scale));
      size += count;
      next += count;
      if (size == maxExamples) {
        exchange();
      }
    }
  }

  /** Completes the gradient and returns the loss. */
  double finish() {
    if (size > 0) {
      exchange();
    }
    return loss;
  }

  private void exchange() {
    int width = model.model().parametersPerFeature();
    double[] scores = new double[size * width];
    double[] labels = new double[size];
    double[] factors = new double[size];
    int i = 0;
    for (Examples each : batch) {
      for (int row : each.rows) {
        model.compute(each.block, row, weights, scores, i * width); // score
        labels[i] = each.block.label(row);
        factors[i++] = each.scale * each.block.weight(row);
      }
    }
    peers.sum(scores); // all-reduce
    loss += model.differentiate(scores, labels, factors); // differentiate
    if (gradient != null) {
      i = 0;
      for (Examples each : batch) {
        for (int row : each.rows) {
          model.addGradient(each.block, row, scores, i++ * width, gradient); // accumulate
        }
      }
    }
    batch.clear();
    size = 0;
  }
}
