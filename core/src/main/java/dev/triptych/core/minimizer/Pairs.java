package dev.triptych.core.minimizer;

import java.util.Arrays;

/**
 * The last m pairs s = w₊ − w, y = g₊ − g, and the inverse Hessian H they stand for (Nocedal,
 * Wright, Numerical Optimization, 2nd ed., algorithm 7.4). The two loops of that algorithm work
 * with the dot products of the pairs, and the direction is put together at the end (Chen, Wang,
 * Zhou, Large-scale L-BFGS using MapReduce, NIPS 2014): long vectors are read twice an iteration
 * and not ten times.
 */
final class Pairs {
  /** Pairs with less curvature than this say nothing but rounding. */
  private static final double LEAST_CURVATURE = 1e-10;

  /** Numbers of each vector that are worked on together, and fit the cache. */
  private static final int BLOCK = 1024;

  private final int memory;
  private final Reduction slices;
  // s_k is vector 2k, y_k vector 2k + 1.
  private final double[][] vectors;
  private final double[][] dots;
  private int filled;
  private int size;
  private int next;
  // The pair whose dot products are still to be taken, or -1.
  private int newest = -1;

  Pairs(int memory, Reduction slices) {
    this.slices = slices;
    this.memory = memory;
    vectors = new double[2 * memory][];
    dots = new double[2 * memory][2 * memory];
  }

  boolean isEmpty() {
    return size == 0;
  }

  void clear() {
    filled = 0;
    size = 0;
    next = 0;
    newest = -1;
  }

  /** Remembers a step, unless F does not curve upwards along it. */
  void add(Descent.Iterate before, Descent.Iterate after) {
    if (memory == 0) {
      return;
    }
    int length = before.weights.length;
    if (vectors[2 * next] == null) {
      vectors[2 * next] = new double[length];
      vectors[2 * next + 1] = new double[length];
    }
    double[] step = vectors[2 * next];
    double[] change = vectors[2 * next + 1];
    double sy = 0;
    double yy = 0;
    for (int j = 0; j < length; j++) {
      step[j] = after.weights[j] - before.weights[j];
      change[j] = after.gradient[j] - before.gradient[j];
      sy += step[j] * change[j];
      yy += change[j] * change[j];
    }
    double[] sums = {sy, yy};
    slices.sum(sums);
    if (sums[0] > LEAST_CURVATURE * sums[1] && sums[0] > 0) {
      newest = next;
      filled = Math.max(filled, next + 1);
      next = (next + 1) % memory;
      size = Math.min(size + 1, memory);
    } else {
      size = Math.min(size, memory - 1); // The oldest pair was overwritten.
    }
  }

  /** direction ← −H · gradient. */
  void direction(double[] gradient, double[] direction) {
    double[] ofGradient = takeDots(gradient);
    double[] factors = new double[vectors.length];
    double ofItself = -1;
    double[] alpha = new double[memory];
    for (int k = 0; k < size; k++) {
      int s = 2 * Math.floorMod(next - 1 - k, memory);
      int y = s + 1;
      alpha[k] = (ofItself * ofGradient[s] + dot(dots[s], factors)) / dots[s][y];
      factors[y] -= alpha[k];
    }
    if (size > 0) {
      int s = 2 * Math.floorMod(next - 1, memory);
      double scale = dots[s][s + 1] / dots[s + 1][s + 1];
      ofItself *= scale;
      for (int v = 0; v < factors.length; v++) {
        factors[v] *= scale;
      }
    }
    for (int k = size - 1; k >= 0; k--) {
      int s = 2 * Math.floorMod(next - 1 - k, memory);
      int y = s + 1;
      factors[s] += alpha[k] - (ofItself * ofGradient[y] + dot(dots[y], factors)) / dots[s][y];
    }
    combine(ofItself, gradient, factors, direction);
  }

  /** Those of the gradient with all vectors; also those of the newest pair, in the same go. */
  private double[] takeDots(double[] gradient) {
    // Room for the longest history, so that traffic does not depend on the model's size.
    int width = 2 * Math.max(memory, Lbfgs.MOST_MEMORY);
    // The products with the gradient, with the newest s, and with the newest y.
    double[] sums = new double[3 * width];
    int s = 2 * newest;
    for (int from = 0; from < gradient.length; from += BLOCK) {
      int length = Math.min(BLOCK, gradient.length - from);
      for (int v = 0; v < 2 * filled; v++) {
        double[] vector = vectors[v];
        sums[v] += OrderedDot.of(gradient, vector, from, length);
        if (newest >= 0 && v % 2 == 1) { // s · s is never asked for
          sums[width + v] += OrderedDot.of(vectors[s], vector, from, length);
        }
        if (newest >= 0) {
          sums[2 * width + v] += OrderedDot.of(vectors[s + 1], vector, from, length);
        }
      }
    }
    slices.sum(sums);
    if (newest >= 0) {
      System.arraycopy(sums, width, dots[s], 0, vectors.length);
      System.arraycopy(sums, 2 * width, dots[s + 1], 0, vectors.length);
    }
    for (int v = 0; v < 2 * filled && newest >= 0; v++) {
      dots[v][s] = dots[s][v];
      dots[v][s + 1] = dots[s + 1][v];
    }
    newest = -1;
    return Arrays.copyOf(sums, vectors.length);
  }

  /** direction ← ofItself · gradient + Σ_v factors[v] vectors[v]. */
  private void combine(double ofItself, double[] gradient, double[] factors, double[] direction) {
    for (int from = 0; from < direction.length; from += BLOCK) {
      int end = Math.min(from + BLOCK, direction.length);
      for (int j = from; j < end; j++) {
        direction[j] = ofItself * gradient[j];
      }
      for (int v = 0; v < 2 * filled; v++) {
        double factor = factors[v];
        double[] vector = vectors[v];
        for (int j = from; j < end; j++) {
          direction[j] += factor * vector[j];
        }
      }
    }
  }

  static double dot(double[] a, double[] b) {
    return OrderedDot.of(a, b, 0, a.length);
  }
}
