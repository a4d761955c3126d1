package dev.triptych.core.kernel;

import java.util.Arrays;
import java.util.SplittableRandom;

/**
 * Minimizes xᵀA x − 2 bᵀx over x ≥ 0. Coordinate descent guesses which unknowns are positive, and
 * elimination solves for those, until the KKT conditions hold. No round raises the objective. The
 * result is exact, so it needs no warm start and depends on no earlier call. Not thread-safe.
 */
public final class NonnegativeEquations {
  /** A slope below this share of the largest entry of b is rounding error. */
  private static final double TOLERANCE = 1e-10;

  /** So many sweeps take about as long as an elimination. */
  private static final int MAX_SWEEPS = 16;

  private static final int STABLE_SWEEPS = 2;

  /** Only rounding in nearly singular equations can keep the rounds from ending by themselves. */
  private static final int MAX_ROUNDS_PER_UNKNOWN = 4;

  private final int size;
  private final int stride;
  private final NormalEquations reduced;
  private final int[] free;
  private final double[] candidate;
  private final double[] inverses;
  // b − A x, padded to whole vectors.
  private final double[] residual;
  // In a fixed order, descent is slow if all columns are correlated, as nonnegative ones are (Lee,
  // Wright 2019). So each sweep has its own.
  private final int[][] orders;
  private int numFree;

  /** Takes the number of unknowns. */
  public NonnegativeEquations(int size) {
    this.size = size;
    reduced = new NormalEquations(size);
    stride = reduced.stride;
    free = new int[size];
    candidate = new double[size];
    inverses = new double[size];
    residual = new double[stride];
    orders = new int[MAX_SWEEPS][size];
    SplittableRandom random = new SplittableRandom(0);
    for (int[] order : orders) {
      for (int i = 0; i < size; i++) {
        int j = random.nextInt(i + 1);
        order[i] = order[j];
        order[j] = i;
      }
    }
  }

  /** Writes the minimizer, and returns bᵀx, by which it lowers the objective. */
  public double solve(NormalEquations equations, double[] x) {
    double[] matrix = equations.matrix;
    double largest = 0;
    for (int i = 0; i < size; i++) {
      for (int j = i + 1; j < size; j++) {
        matrix[j * stride + i] = matrix[i * stride + j];
      }
      inverses[i] = matrix[i * stride + i] > 0 ? 1 / matrix[i * stride + i] : 0;
      largest = Math.max(largest, Math.abs(equations.right[i]));
    }
    Arrays.fill(x, 0);
    System.arraycopy(equations.right, 0, residual, 0, size);
    double decrease = 0;
    for (int round = 0; round < MAX_ROUNDS_PER_UNKNOWN * size; round++) {
      descend(matrix, x);
      double before = decrease;
      decrease = minimizeOnSupport(equations, x);
      System.arraycopy(equations.right, 0, residual, 0, size);
      for (int k = 0; k < numFree; k++) {
        Kernels.axpy(-x[free[k]], matrix, free[k] * stride, residual, 0, stride);
      }
      if (!(decrease > before) || isOptimal(x, TOLERANCE * largest)) {
        break;
      }
    }
    return decrease;
  }

  private boolean isOptimal(double[] x, double tolerance) {
    for (int i = 0; i < size; i++) {
      if (x[i] == 0 && residual[i] > tolerance) {
        return false;
      }
    }
    return true;
  }

  /** Runs coordinate descent until successive sweeps leave the same unknowns positive. */
  private void descend(double[] matrix, double[] x) {
    int lastChange = -1;
    for (int sweep = 0; sweep < MAX_SWEEPS && sweep - lastChange <= STABLE_SWEEPS; sweep++) {
      for (int i : orders[sweep]) {
        double moved = x[i] + residual[i] * inverses[i];
        double next = moved < 0 ? 0 : moved;
        if (next != x[i]) {
          lastChange = next == 0 || x[i] == 0 ? sweep : lastChange;
          Kernels.axpy(x[i] - next, matrix, i * stride, residual, 0, stride);
          x[i] = next;
        }
      }
    }
  }

  /** Moves x to the minimizer over some of its positive unknowns, and returns bᵀx. */
  private double minimizeOnSupport(NormalEquations equations, double[] x) {
    double reached = Kernels.dot(x, 0, equations.right, 0, size);
    reached += Kernels.dot(x, 0, residual, 0, size);
    // Dropping all negative unknowns at once takes fewer eliminations, but can overshoot.
    selectPositive(x);
    boolean hasDropped = false;
    while (!solveForFree(equations)) {
      hasDropped = true;
      int kept = 0;
      for (int k = 0; k < numFree; k++) {
        free[kept] = free[k];
        kept += candidate[k] < 0 ? 0 : 1;
      }
      numFree = kept;
    }
    if (hasDropped && reduced.decrease(numFree) < reached) {
      for (selectPositive(x); !solveForFree(equations); selectPositive(x)) {
        stepToBound(x);
      }
    }
    Arrays.fill(x, 0);
    for (int k = 0; k < numFree; k++) {
      x[free[k]] = Math.abs(candidate[k]); // It can be -0.
    }
    return reduced.decrease(numFree);
  }

  private void selectPositive(double[] x) {
    numFree = 0;
    for (int i = 0; i < size; i++) {
      if (x[i] != 0) {
        free[numFree++] = i;
      }
    }
  }

  /** Moves x toward the candidate until an unknown is 0 (Lawson, Hanson 1974). */
  private void stepToBound(double[] x) {
    double step = 1;
    int blocking = 0;
    for (int k = 0; k < numFree; k++) {
      double share = x[free[k]] / (x[free[k]] - candidate[k]);
      if (candidate[k] < 0 && !(share > step)) {
        step = share;
        blocking = k;
      }
    }
    for (int k = 0; k < numFree; k++) {
      x[free[k]] = Math.max(0, x[free[k]] + step * (candidate[k] - x[free[k]]));
    }
    x[free[blocking]] = 0;
  }

  /** Solves for the free unknowns with the others at 0. Returns true if none is negative. */
  private boolean solveForFree(NormalEquations equations) {
    int padded = (numFree + Kernels.BLOCK - 1) & -Kernels.BLOCK;
    for (int k = 0; k < numFree; k++) {
      int row = free[k] * stride;
      for (int j = k & -Kernels.BLOCK; j < numFree; j++) {
        reduced.matrix[k * stride + j] = equations.matrix[row + free[j]];
      }
      Arrays.fill(reduced.matrix, k * stride + numFree, k * stride + padded, 0);
      reduced.right[k] = equations.right[free[k]];
    }
    reduced.solve(candidate, numFree);
    for (int k = 0; k < numFree; k++) {
      if (candidate[k] < 0) {
        return false;
      }
    }
    return true;
  }
}
