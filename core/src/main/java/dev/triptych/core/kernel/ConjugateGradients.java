package dev.triptych.core.kernel;

import java.util.Arrays;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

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
  private final float[] eigenvalues;
  // One in each row.
  private final FloatMatrix eigenvectors;
  private final FloatMatrix rotated;

  private final int[] all;
  private final float[] diagonal;
  private final float[] solution;
  private final float[] residual;
  private final float[] direction;
  private final float[] product;
  private int[] selected = {};
  private float[] coefficients = {};

  private ConjugateGradients(float[] eigenvalues, FloatMatrix eigenvectors, FloatMatrix rotated) {
    this.size = eigenvalues.length;
    this.eigenvalues = eigenvalues;
    this.eigenvectors = eigenvectors;
    this.rotated = rotated;
    all = IntStream.range(0, size).toArray();
    diagonal = rotated.newRow();
    solution = rotated.newRow();
    residual = rotated.newRow();
    direction = rotated.newRow();
    product = rotated.newRow();
  }

  /** Rotates a row-major matrix, given its Gram matrix. Returns null if that is not finite. */
  public static @Nullable ConjugateGradients of(double[] matrix, NormalEquations gram) {
    int numRows = matrix.length / gram.size;
    ConjugateGradients solver = unrotated(numRows, gram);
    if (solver != null) {
      solver.rotate(matrix, 0, numRows);
    }
    return solver;
  }

  /** Like {@link #of}, but the caller must {@link #rotate} all rows. */
  public static @Nullable ConjugateGradients unrotated(int numRows, NormalEquations gram) {
    int size = gram.size;
    double[] values = new double[size];
    double[] vectors = gram.eigenvectors(values);
    if (vectors == null) {
      return null;
    }
    float[] eigenvalues = new float[size];
    for (int f = 0; f < size; f++) {
      eigenvalues[f] = (float) Math.max(0, values[f]);
    }
    return new ConjugateGradients(
        eigenvalues, new FloatMatrix(vectors, size, size), FloatMatrix.zeros(numRows, size));
  }

  /** Rotates a range of rows. Disjoint ranges can be rotated concurrently. */
  public void rotate(double[] matrix, int from, int to) {
    FloatMatrix rotation = new FloatMatrix();
    rotation.setTransposed(eigenvectors);
    double[] before = new double[size];
    float[] after = rotated.newRow();
    for (int row = from; row < to; row++) {
      System.arraycopy(matrix, row * size, before, 0, size);
      rotation.combine(all, before, 0, size, after);
      rotated.setRow(row, after);
    }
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
      coefficients = new float[selected.length];
    }
    for (int e = 0; e < rows.count; e++) {
      selected[e] = rows.offsets[e] / size;
      coefficients[e] = (float) (rows.first[e] * rows.first[e]);
    }
    rotated.combine(selected, rows.second, 0, rows.count, residual);
    Arrays.fill(solution, 0);
    for (int f = 0; f < size; f++) {
      diagonal[f] = eigenvalues[f] + (float) lambda;
    }
    double norm = precondition(direction);
    double decrease = 0;
    for (int iteration = 0;
        !(norm <= TOLERANCE * Math.min(decrease, MAX_DECREASE * rows.count));
        iteration++) {
      if (2 * iteration > size) {
        return Double.NaN;
      }
      multiply(rows.count);
      double step = norm / FloatMatrix.dot(direction, 0, product);
      decrease += step * norm;
      addScaled(solution, (float) step, direction, solution);
      addScaled(residual, (float) -step, product, residual);
      double next = precondition(product);
      addScaled(product, (float) (next / norm), direction, direction);
      norm = next;
    }
    widen(solution, x);
    eigenvectors.combine(all, x, 0, size, product);
    widen(product, x);
    return decrease;
  }

  /** Divides the residual by the diagonal terms, and returns its squared norm in their metric. */
  private double precondition(float[] into) {
    for (int f = 0; f < size; f++) {
      into[f] = residual[f] / diagonal[f];
    }
    // An overflow in an earlier row can leave NaN in the padding.
    Arrays.fill(into, size, into.length, 0);
    return FloatMatrix.dot(residual, 0, into);
  }

  private void multiply(int count) {
    for (int f = 0; f < product.length; f++) {
      product[f] = diagonal[f] * direction[f];
    }
    rotated.addGramProduct(selected, coefficients, count, direction, product);
  }

  private static void addScaled(float[] x, float factor, float[] y, float[] into) {
    for (int f = 0; f < into.length; f++) {
      into[f] = x[f] + factor * y[f];
    }
  }

  private void widen(float[] from, double[] into) {
    for (int f = 0; f < size; f++) {
      into[f] = from[f];
    }
  }
}
