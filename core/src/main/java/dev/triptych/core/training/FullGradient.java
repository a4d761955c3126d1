package dev.triptych.core.training;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.model.Model;
import dev.triptych.core.training.GradientStep.PartGradient;

/** A part's gradient in a vector of all parameters, which is zero between steps. */
final class FullGradient implements PartGradient {
  /** See {@link Model#addGradient}. */
  interface Source {
    void add(
        ExampleBlock block,
        int[] rows,
        int from,
        int to,
        double[] weights,
        double scale,
        double[] gradient);
  }

  private final Model model;
  private final Source source;
  private final double[] gradient;
  private final boolean isSparse;
  private final long[] stored;

  /** The vector of one part may be the sum itself. */
  FullGradient(Model model, Source source, double[] gradient, boolean isSparse) {
    this.model = model;
    this.source = source;
    this.gradient = gradient;
    this.isSparse = isSparse;
    this.stored = new long[isSparse ? FeatureBits.numWords(model.numFeatures()) : 0];
  }

  @Override
  public void compute(BatchPart part, double[] weights, double scale) {
    part.forEach(
        (block, rows, from, to) -> {
          source.add(block, rows, from, to, weights, scale, gradient);
          if (isSparse) {
            FeatureBits.mark(block, rows, from, to, stored);
          }
        });
  }

  @Override
  public void moveFeatures(int first, int end, double[] sum, long[] touched) {
    int width = model.parametersPerFeature();
    if (!isSparse) {
      moveShared(first * width, end * width, sum);
      return;
    }
    for (int word = first / Long.SIZE; word < FeatureBits.numWords(end); word++) {
      touched[word] |= stored[word];
    }
    FeatureBits.drain(stored, first, end, (from, to) -> moveShared(from * width, to * width, sum));
  }

  @Override
  public void moveShared(int from, int to, double[] sum) {
    if (sum == gradient) {
      return;
    }
    for (int j = from; j < to; j++) {
      sum[j] += gradient[j];
      gradient[j] = 0;
    }
  }

  @Override
  public int quantile(double share) {
    return (int) (share * model.numFeatures());
  }
}
