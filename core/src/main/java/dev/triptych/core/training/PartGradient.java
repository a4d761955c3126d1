package dev.triptych.core.training;

/**
 * The loss gradient of a {@link BatchPart}. One core computes it, and then all cores move disjoint
 * ranges of it into the sum of the parts.
 */
interface PartGradient {
  void compute(BatchPart rows, double[] weights, double scale);

  /**
   * Moves the gradient of a range of features into the sum.
   *
   * @param first a multiple of 64, so that no two ranges share a word of {@code touched}
   * @param touched receives a bit for each feature that the rows store, if they are sparse
   */
  void moveFeatures(int first, int end, double[] sum, long[] touched);

  /** The same for a range of the parameters that no feature owns. */
  void moveShared(int from, int to, double[] sum);

  /** Returns the feature below which this share of the work of moving lies, for a share under 1. */
  int quantile(double share);
}
