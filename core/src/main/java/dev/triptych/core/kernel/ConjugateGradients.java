package dev.triptych.core.kernel;

import dev.ludovic.netlib.lapack.JavaLAPACK;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.netlib.util.intW;

/**
 * Solves (G + λI + Σ first² · y yᵀ) x = Σ second · y, where y are some rows of a matrix and G is
 * the Gram matrix of all its rows (Takács, Pilászy, Tikk 2011). In the eigenvectors of G, the first
 * two terms are diagonal: they cost nothing, and precondition so well that no warm start is needed.
 * Not thread-safe.
 */
public final class ConjugateGradients {
  /** Of the squared residual, which bounds the missed decrease, as a share of the decrease. */
  private static final double TOLERANCE = 1e-4;

  /**
   * What one row's decrease counts at most, so that a few huge confidences do not hide the errors
   * of the others.
   */
  private static final double MAX_DECREASE = 10;

  private final int size;
  private final double[] eigenvalues;
  // One in each row.
  private final FloatMatrix eigenvectors;
  private final FloatMatrix rotated;

  private final int[] all;
  private final float[] floats;
  private final double[] solution;
  private final double[] residual;
  private final double[] direction;
  private final double[] product;
  private int[] selected = {};
  private double[] coefficients = {};

  private ConjugateGradients(double[] eigenvalues, FloatMatrix eigenvectors, FloatMatrix rotated) {
    this.size = eigenvalues.length;
    this.eigenvalues = eigenvalues;
    this.eigenvectors = eigenvectors;
    this.rotated = rotated;
    all = IntStream.range(0, size).toArray();
    floats = rotated.newRow();
    solution = new double[size];
    residual = new double[size];
    direction = new double[size];
    product = new double[size];
  }

  /** Rotates a row-major matrix, given its Gram matrix. Returns null if that is not finite. */
  public static @Nullable ConjugateGradients of(double[] matrix, NormalEquations gram) {
    int size = gram.size;
    double[] vectors = new double[size * size];
    Arrays.setAll(vectors, k -> gram.entry(k / size, k % size));
    if (!Kernels.isBounded(vectors, Float.MAX_VALUE)) {
      return null;
    }
    double[] values = new double[size];
    intW failure = new intW(0);
    JavaLAPACK.getInstance()
        .dsyev("V", "U", size, vectors, size, values, new double[3 * size], 3 * size, failure);
    if (failure.val != 0) {
      return null;
    }
    Arrays.setAll(values, f -> Math.max(0, values[f]));
    double[] byRow =
        IntStream.range(0, vectors.length)
            .mapToDouble(k -> vectors[k % size * size + k / size])
            .toArray();
    FloatMatrix rotation = new FloatMatrix(byRow, size, size);
    FloatMatrix rotated = FloatMatrix.zeros(matrix.length / size, size);
    int[] all = IntStream.range(0, size).toArray();
    double[] before = new double[size];
    float[] after = rotated.newRow();
    for (int at = 0; at < matrix.length; at += size) {
      System.arraycopy(matrix, at, before, 0, size);
      rotation.combine(all, before, 0, size, after);
      rotated.setRow(at / size, after);
    }
    return new ConjugateGradients(values, new FloatMatrix(vectors, size, size), rotated);
  }

  /** Returns a solver for another thread, which shares the rotated matrix. */
  public ConjugateGradients fork() {
    return new ConjugateGradients(eigenvalues, eigenvectors, rotated);
  }

  /**
   * Solves for a positive λ, and returns {@link NormalEquations#decrease}. Returns NaN instead once
   * an exact solution would have been as fast.
   */
  public double solve(MatrixRows rows, double lambda, double[] x) {
    if (selected.length < rows.count) {
      selected = new int[rows.offsets.length];
      coefficients = new double[selected.length];
    }
    for (int e = 0; e < rows.count; e++) {
      selected[e] = rows.offsets[e] / size;
    }
    rotated.combine(selected, rows.second, 0, rows.count, floats);
    for (int f = 0; f < size; f++) {
      solution[f] = 0;
      residual[f] = floats[f];
    }
    double norm = precondition(lambda, direction);
    double decrease = 0;
    for (int iteration = 0;
        !(norm <= TOLERANCE * Math.min(decrease, MAX_DECREASE * rows.count));
        iteration++) {
      if (2 * iteration > size) {
        return Double.NaN;
      }
      multiply(rows, lambda);
      double step = norm / Kernels.dot(direction, 0, product, 0, size);
      decrease += step * norm;
      Kernels.axpy(step, direction, 0, solution, 0, size);
      Kernels.axpy(-step, product, 0, residual, 0, size);
      double next = precondition(lambda, product);
      Kernels.axpy(next / norm, direction, 0, product, 0, size);
      System.arraycopy(product, 0, direction, 0, size);
      norm = next;
    }
    eigenvectors.combine(all, solution, 0, size, floats);
    for (int f = 0; f < size; f++) {
      x[f] = floats[f];
    }
    return decrease;
  }

  /** Divides the residual by the diagonal terms, and returns its squared norm in their metric. */
  private double precondition(double lambda, double[] into) {
    for (int f = 0; f < into.length; f++) {
      into[f] = residual[f] / (eigenvalues[f] + lambda);
    }
    return Kernels.dot(residual, 0, into, 0, size);
  }

  private void multiply(MatrixRows rows, double lambda) {
    round(direction);
    for (int e = 0; e < rows.count; e++) {
      coefficients[e] = rows.first[e] * rows.first[e] * rotated.dot(selected[e], floats);
    }
    rotated.combine(selected, coefficients, 0, rows.count, floats);
    for (int f = 0; f < size; f++) {
      product[f] = (eigenvalues[f] + lambda) * direction[f] + floats[f];
    }
  }

  private void round(double[] vector) {
    for (int f = 0; f < size; f++) {
      floats[f] = (float) vector[f];
    }
  }
}
