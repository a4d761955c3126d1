package dev.triptych.core.kernel;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;
import org.netlib.util.intW;

/** Accumulates and solves A x = b for a small positive semidefinite A. Not thread-safe. */
public final class NormalEquations {

  /** A pivot below this share of its diagonal entry is rounding error. */
  private static final double SINGULAR = 1e-12;

  final int size;
  final int stride;
  // Only the upper triangle counts.
  final double[] matrix;
  final double[] right;
  final GramTile tile;
  private final double[] diagonal;

  public NormalEquations(int size) {
    this.size = size;
    tile = new GramTile(size);
    stride = tile.stride();
    matrix = new double[Math.multiplyExact(stride, stride)];
    right = new double[size];
    diagonal = new double[size];
  }

  /** Starts again with b = 0 and the matrix of other equations. */
  public void reset(NormalEquations base) {
    System.arraycopy(base.matrix, 0, matrix, 0, matrix.length);
    Arrays.fill(right, 0);
  }

  /**
   * For each row y of the source, adds first² · y yᵀ to A and second · y to b.
   *
   * @param length the values of y in the source; if there is one more, it is 1
   */
  public void add(double[] source, MatrixRows rows, int length) {
    int vectorized = Kernels.vectorized(length);
    for (int from = 0; from < rows.count; from += GramTile.ROWS) {
      int to = Math.min(rows.count, from + GramTile.ROWS);
      if (vectorized > 0) {
        rows.prefetch(source, from, to, vectorized);
      }
      for (int f = 0; f < vectorized; f += VectorKernels.LANES) {
        VectorKernels.gather(source, rows, from, to, f, this);
      }
      for (int f = vectorized; f < size; f++) {
        double sum = 0;
        for (int e = from; e < to; e++) {
          double y = f < length ? source[rows.offsets[e] + f] : 1;
          tile.values[GramTile.indexOf(e - from, f)] = y * rows.first[e];
          sum += y * rows.second[e];
        }
        right[f] += sum;
      }
      tile.addProducts(tile, to - from, matrix);
    }
  }

  /** Adds y yᵀ to A for the first rows y of a matrix with {@code size} columns. */
  public void addAll(double[] source, int numRows) {
    addAll(source, 0, numRows);
  }

  /** The same for a range of rows. */
  public void addAll(double[] source, int start, int end) {
    for (int from = start; from < end; from += GramTile.ROWS) {
      int count = Math.min(GramTile.ROWS, end - from);
      for (int e = 0; e < count; e++) {
        tile.set(e, 1, source, (from + e) * size);
      }
      tile.addProducts(tile, count, matrix);
    }
  }

  public void addToDiagonal(int from, int to, double value) {
    for (int i = from; i < to; i++) {
      matrix[i * stride + i] += value;
    }
  }

  /** Returns how many values {@link #writeTo} writes. */
  public int packedLength() {
    return size * (size + 3) / 2;
  }

  /** Writes the upper triangle of A, and b. */
  public void writeTo(double[] packed) {
    for (int i = 0, at = 0; i < size; at += size - i, i++) {
      System.arraycopy(matrix, i * stride + i, packed, at, size - i);
    }
    System.arraycopy(right, 0, packed, packedLength() - size, size);
  }

  /** Adds equations that {@link #writeTo} has written. */
  public void add(double[] packed) {
    for (int i = 0, at = 0; i < size; at += size - i, i++) {
      Kernels.axpy(1, packed, at, matrix, i * stride + i, size - i);
    }
    Kernels.axpy(1, packed, packedLength() - size, right, 0, size);
  }

  /** Returns an entry of A. */
  public double entry(int i, int j) {
    return matrix[Math.min(i, j) * stride + Math.max(i, j)];
  }

  /** Returns xᵀA x. */
  public double quadraticForm(double[] x) {
    double sum = 0;
    for (int i = 0; i < size; i++) {
      int at = i * stride + i;
      sum += x[i] * (2 * Kernels.dot(matrix, at, x, i, size - i) - matrix[at] * x[i]);
    }
    return sum;
  }

  /** Solves by symmetric elimination, which destroys A. Undetermined unknowns become 0. */
  public void solve(double[] x) {
    solve(x, size);
  }

  /** The same for the first equations and unknowns alone. */
  void solve(double[] x, int count) {
    for (int i = 0; i < count; i++) {
      diagonal[i] = matrix[i * stride + i];
    }
    for (int i = 0; i < count; i++) {
      double pivot = matrix[i * stride + i];
      diagonal[i] = pivot <= SINGULAR * diagonal[i] ? 0 : 1 / pivot;
      eliminate(i, -diagonal[i], count);
    }
    for (int i = count - 1; i >= 0; i--) {
      double sum = right[i];
      for (int j = count - 1; j > i; j--) {
        sum -= matrix[i * stride + j] * x[j];
      }
      x[i] = sum * diagonal[i];
    }
  }

  /** Returns bᵀx after {@link #solve}, by which the solution lowers xᵀA x − 2 bᵀx. */
  public double decrease() {
    return decrease(size);
  }

  double decrease(int count) {
    double sum = 0;
    for (int i = 0; i < count; i++) {
      sum += right[i] * right[i] * diagonal[i];
    }
    return sum;
  }

  /** Adds scale · A_ij times row i to each later row j. */
  private void eliminate(int i, double scale, int count) {
    int row = i * stride;
    for (int j = i + 1; j < count; j++) {
      right[j] += scale * matrix[row + j] * right[i];
      if (!Kernels.HAS_VECTORS) {
        Kernels.axpy(scale * matrix[row + j], matrix, row + j, matrix, j * stride + j, count - j);
      }
    }
    if (Kernels.HAS_VECTORS) {
      for (int f = (i + 1) & -VectorKernels.LANES; f < count; f += VectorKernels.LANES) {
        VectorKernels.eliminate(this, i, f, scale, count);
      }
    }
  }

  /**
   * Writes the eigenvalues of A in ascending order, and returns its eigenvectors, one after the
   * other. Returns null if A is too large for float32 or not finite.
   */
  public double @Nullable [] eigenvectors(double[] values) {
    double[] vectors = new double[size * size];
    Arrays.setAll(vectors, k -> entry(k / size, k % size));
    if (!Kernels.isBounded(vectors, Float.MAX_VALUE)) {
      return null;
    }
    intW failure = new intW(0);
    Lapack.portable()
        .dsyev("V", "U", size, vectors, size, values, new double[3 * size], 3 * size, failure);
    return failure.val == 0 ? vectors : null;
  }
}
