package dev.triptych.core.family.ratings;

import dev.triptych.core.kernel.Kernels;
import java.util.Arrays;
import java.util.Comparator;
import java.util.stream.IntStream;

/**
 * Rotates item factors to their principal axes, which changes no prediction, so that the weakest
 * can be dropped. Factors beyond the rank of the data fit only its noise.
 */
final class PrincipalFactors {
  private static final int MAX_SWEEPS = 30;

  private final int rank;
  private final int width;
  private final double[] rotated;

  public PrincipalFactors(ItemFactors model, double[] weights) {
    rank = model.rank();
    width = model.parametersPerFeature();
    double[][] gram = new double[rank][rank];
    for (int at = 0; at < weights.length; at += width) {
      for (int i = 0; i < rank; i++) {
        Kernels.axpy(weights[at + i], weights, at, gram[i], 0, rank);
      }
    }
    double[][] axes = eigenvectors(gram);
    rotated = weights.clone();
    for (int at = 0; at < weights.length; at += width) {
      for (int i = 0; i < rank; i++) {
        rotated[at + i] = Kernels.dot(axes[i], 0, weights, at, rank);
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

  /** Cyclic Jacobi rotations, which destroy the matrix. The largest eigenvalue comes first. */
  private static double[][] eigenvectors(double[][] a) {
    int size = a.length;
    double[][] vectors = new double[size][size];
    for (int i = 0; i < size; i++) {
      vectors[i][i] = 1;
    }
    boolean isDiagonal = false;
    for (int sweep = 0; sweep < MAX_SWEEPS && !isDiagonal; sweep++) {
      isDiagonal = true;
      for (int i = 0; i < size; i++) {
        for (int j = i + 1; j < size; j++) {
          if (Math.abs(a[i][j]) > 1e-12 * (a[i][i] + a[j][j])) {
            isDiagonal = false;
            rotate(a, vectors, i, j);
          }
        }
      }
    }
    return IntStream.range(0, size)
        .boxed()
        .sorted(Comparator.comparingDouble(i -> -a[i][i]))
        .map(i -> vectors[i])
        .toArray(double[][]::new);
  }

  /** Makes the entry (i, j) zero. */
  private static void rotate(double[][] a, double[][] vectors, int i, int j) {
    double angle = StrictMath.atan(2 * a[i][j] / (a[i][i] - a[j][j])) / 2;
    double cos = StrictMath.cos(angle);
    double sin = StrictMath.sin(angle);
    for (double[][] matrix : new double[][][] {a, vectors}) {
      for (int k = 0; k < a.length; k++) {
        double first = matrix[i][k];
        matrix[i][k] = cos * first + sin * matrix[j][k];
        matrix[j][k] = cos * matrix[j][k] - sin * first;
      }
    }
    for (double[] row : a) {
      double first = row[i];
      row[i] = cos * first + sin * row[j];
      row[j] = cos * row[j] - sin * first;
    }
  }
}
