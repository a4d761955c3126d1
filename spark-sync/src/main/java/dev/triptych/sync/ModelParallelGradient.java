package dev.triptych.sync;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.family.linear.AffineScores;
import dev.triptych.core.minimizer.Reduction;
import dev.triptych.core.model.Model;
import java.util.ArrayList;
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

  /** The rows from..to of a block, at position {@code at} of the batch. */
  private record Examples(ExampleBlock block, int from, int to, int at, double scale) {}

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

  /** Adds a block's examples with a factor. Every worker must add the same examples. */
  void add(ExampleBlock block, double scale) {
    for (int from = 0, to; from < block.numRows(); from = to) {
      to = from + Math.min(block.numRows() - from, maxExamples - size);
      batch.add(new Examples(block, from, to, size, scale));
      size += to - from;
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
    for (Examples each : batch) {
      model.compute(each.block, each.from, each.to, weights, scores, each.at * width); // score
      for (int row = each.from, i = each.at; row < each.to; row++, i++) {
        labels[i] = each.block.label(row);
        factors[i] = each.scale * each.block.weight(row);
      }
    }
    peers.sum(scores); // all-reduce
    loss += model.differentiate(scores, labels, factors); // differentiate
    if (gradient != null) {
      for (Examples each : batch) { // accumulate
        model.addGradient(each.block, each.from, each.to, scores, each.at * width, gradient);
      }
    }
    batch.clear();
    size = 0;
  }
}
