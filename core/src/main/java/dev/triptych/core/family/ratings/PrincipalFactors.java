package dev.triptych.core.family.ratings;

import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.kernel.MatrixRows;
import dev.triptych.core.kernel.NormalEquations;
import java.util.Arrays;

/**
 * Rotates item factors to their principal axes, which changes no prediction, so that the weakest
 * can be dropped. Factors beyond the rank of the data fit only its noise.
 */
final class PrincipalFactors {

  private final int rank;
  private final int width;
  private final double[] rotated;

  public PrincipalFactors(ItemFactors model, double[] weights) {
    rank = model.rank();
    width = model.parametersPerFeature();
    NormalEquations gram = new NormalEquations(rank);
    MatrixRows items = new MatrixRows();
    items.resize(weights.length / width);
    Arrays.setAll(items.offsets, item -> item * width);
    Arrays.fill(items.first, 1);
    gram.add(weights, items, rank);
    double[] axes = gram.eigenvectors(new double[rank]);
    rotated = weights.clone();
    for (int at = 0; axes != null && at < weights.length; at += width) {
      for (int i = 0; i < rank; i++) {
        rotated[at + i] = Kernels.dot(axes, (rank - 1 - i) * rank, weights, at, rank);
      }
    }
  }

  /** Returns the weights with all but the strongest factors set to 0. */
  public double[] keeping(int numFactors) {
    double[] weights = rotated.clone();
    for (int at = 0; at < weights.length; at += width) {
      Arrays.fill(weights, at + numFactors, at + rank, 0);
    }
    return weights;
  }
}
