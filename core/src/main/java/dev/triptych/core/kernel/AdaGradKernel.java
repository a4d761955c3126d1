package dev.triptych.core.kernel;

/**
 * One update of averaged AdaGrad: G ← memory · G + g², Δ = −α g / (√G + ε), w += Δ and u +=
 * stepWeight · Δ. A weight whose g is 0 stays as it is, and any gets the same bits from every
 * method.
 */
@SuppressWarnings("ArrayRecordComponent")
public record AdaGradKernel(
    double[] weights,
    double[] sums,
    double[] steps,
    double alpha,
    double epsilon,
    double memory,
    double stepWeight) {

  /** Updates consecutive weights from {@code at} on, with the gradient's values from..to. */
  public void apply(double[] gradient, int from, int to, int at) {
    int done = Kernels.HAS_VECTORS ? VectorKernels.adaGrad(this, gradient, from, at, to - from) : 0;
    for (int i = done; i < to - from; i++) {
      apply(gradient[from + i], at + i);
    }
  }

  /** Updates the weights {@code keys[k] + shift} for k in from..to. The keys must ascend. */
  public void apply(int[] keys, double[] gradient, int from, int to, int shift) {
    for (int k = from; k < to; ) {
      int last = k + Kernels.BLOCK - 1;
      if (last < to && keys[last] - keys[k] == last - k) {
        apply(gradient, k, last + 1, keys[k] + shift);
        k = last + 1;
      } else {
        apply(gradient[k], keys[k] + shift);
        k++;
      }
    }
  }

  private void apply(double g, int j) {
    if (g != 0) {
      sums[j] = memory * sums[j] + g * g;
      double step = -alpha * g / (Math.sqrt(sums[j]) + epsilon);
      weights[j] += step;
      steps[j] += stepWeight * step;
    }
  }
}
