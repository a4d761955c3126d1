package dev.triptych.core.family.words;

import dev.triptych.core.kernel.Kernels;
import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * Scales a replica's change of a word vector, so that the mean of R replicas progresses like one
 * with all their rows.
 *
 * <p>Along a direction of curvature λ, n steps of size α cover the share 1 − e^−αnλ of the way to
 * the optimum, and R times as many steps the share 1 − e^−Rαnλ. The gain is their ratio, so the
 * changes of rare words are summed, and those of frequent words averaged. The Hessian of an input
 * vector is about the second moment of the output vectors, and vice versa. Its few largest
 * eigenvalues get gains of their own, and the next one bounds all others.
 */
final class WordMerge {
  private static final int NUM_DIRECTIONS = 4;
  private static final int NUM_ITERATIONS = 8;

  /** The sum of the second derivatives of the logistic loss over a pair and its negatives. */
  private static final double LOSS_CURVATURE = 0.5;

  private final double numReplicas;
  private final int width;
  private final double[][] directions;
  private final double[] curvatures;

  /**
   * Estimates the curvatures by power iteration.
   *
   * @param sample of the vectors of the other side, drawn as often as they are trained; overwritten
   */
  WordMerge(double[][] sample, double numReplicas) {
    this.numReplicas = numReplicas;
    this.width = sample[0].length;
    this.directions = new double[1 + NUM_DIRECTIONS][];
    this.curvatures = new double[directions.length];
    SplittableRandom random = new SplittableRandom(0);
    for (int k = 0; k < directions.length; k++) {
      double[] direction = random.doubles(width, -1, 1).toArray();
      for (int iteration = 0; iteration < NUM_ITERATIONS; iteration++) {
        double[] product = new double[width];
        for (double[] vector : sample) {
          Kernels.axpy(dot(vector, 0, direction) / sample.length, vector, 0, product, 0, width);
        }
        double norm = Math.sqrt(dot(product, 0, product));
        direction = Arrays.stream(product).map(x -> norm > 0 ? x / norm : 0).toArray();
        curvatures[k] = LOSS_CURVATURE * norm;
      }
      for (double[] vector : sample) {
        Kernels.axpy(-dot(vector, 0, direction), direction, 0, vector, 0, width);
      }
      directions[k] = direction;
    }
  }

  /**
   * Scales the change of one vector in place.
   *
   * @param travel its step size times its expected steps in this round, on all replicas together
   */
  void scale(double[] change, int at, double travel) {
    double others = gain(travel * curvatures[NUM_DIRECTIONS]);
    for (int p = 0; p < width; p++) {
      change[at + p] *= others;
    }
    for (int k = 0; k < NUM_DIRECTIONS; k++) {
      double excess = (1 - gain(travel * curvatures[k]) / others) * dot(change, at, directions[k]);
      Kernels.axpy(-excess, directions[k], 0, change, at, width);
    }
  }

  private double gain(double exponent) {
    return exponent > 0 ? Math.expm1(-exponent) / Math.expm1(-exponent / numReplicas) : numReplicas;
  }

  private double dot(double[] values, int at, double[] direction) {
    return Kernels.dot(values, at, direction, 0, width);
  }
}
