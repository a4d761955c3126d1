package dev.triptych.core.kernel;

/**
 * A few rows whose products are added to a Gram matrix. They are stored in panels of {@link
 * Kernels#BLOCK} columns, because a constant stride lets the JIT compiler drop the bounds checks.
 * Not thread-safe.
 */
public final class GramTile {
  public static final int ROWS = 64;

  /** The extra row keeps the panels in different cache sets. */
  private static final int PANEL = (ROWS + 1) * Kernels.BLOCK;

  final double[] values;
  private final int size;
  private final int stride;

  /** Takes the number of columns. */
  public GramTile(int size) {
    this.size = size;
    stride = (size + Kernels.BLOCK - 1) & -Kernels.BLOCK;
    values = new double[stride / Kernels.BLOCK * PANEL];
  }

  /** Returns the padded length of a row of the Gram matrix. */
  public int stride() {
    return stride;
  }

  static int indexOf(int row, int column) {
    return (column >>> 3) * PANEL + row * Kernels.BLOCK + (column & 7);
  }

  /** Sets a row to a multiple of consecutive values. */
  public void set(int row, double factor, double[] source, int from) {
    for (int j =
            Kernels.HAS_VECTORS ? VectorKernels.setRow(this, row, factor, source, from, size) : 0;
        j < size;
        j++) {
      values[indexOf(row, j)] = factor * source[from + j];
    }
  }

  /**
   * Adds thisᵀ other, over the first rows, to the upper triangle of a matrix and some entries below
   * it.
   */
  public void addProducts(GramTile other, int numRows, double[] matrix) {
    addProducts(other, numRows, 0, matrix);
  }

  /**
   * The same for a matrix without its first columns, whose rows are shorter by as many.
   *
   * @param from a multiple of {@link Kernels#BLOCK}
   */
  public void addProducts(GramTile other, int numRows, int from, double[] matrix) {
    int width = stride - from;
    if (Kernels.HAS_VECTORS) {
      VectorKernels.addGram(values, other.values, numRows, from, size, width, matrix);
      return;
    }
    double[] right = new double[size];
    for (int row = 0; row < numRows; row++) {
      for (int j = 0; j < size; j++) {
        right[j] = other.values[indexOf(row, j)];
      }
      for (int i = 0; i < size; i++) {
        int j = Math.max(i, from);
        Kernels.axpy(values[indexOf(row, i)], right, j, matrix, i * width + j - from, size - j);
      }
    }
  }
}
