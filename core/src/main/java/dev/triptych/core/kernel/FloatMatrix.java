package dev.triptych.core.kernel;

import java.util.Arrays;

/**
 * A dense matrix rounded to float32, the right factor of products with sparse rows. These are bound
 * by cache bandwidth, so half the bytes take under half the time. Not thread-safe.
 */
public final class FloatMatrix {
  private static final int BLOCK = 2 * Kernels.BLOCK;

  private int width;
  private int stride;
  private float[] values = {};
  private float[] sums = {};

  /** Creates a matrix without rows. */
  public FloatMatrix() {}

  /** See {@link #set}. */
  public FloatMatrix(double[] matrix, int numRows, int width) {
    set(matrix, numRows, width);
  }

  /** Copies the first rows of a row-major matrix, and pads each to whole vectors. */
  public void set(double[] matrix, int numRows, int numColumns) {
    resize(numRows, numColumns);
    for (int row = 0; row < numRows; row++) {
      round(matrix, row * width, row * stride);
    }
  }

  static FloatMatrix zeros(int numRows, int width) {
    FloatMatrix zeros = new FloatMatrix();
    zeros.resize(numRows, width);
    return zeros;
  }

  /** Returns the transpose of a square matrix. */
  FloatMatrix transposed() {
    FloatMatrix transposed = zeros(width, width);
    for (int k = 0; k < width * width; k++) {
      transposed.values[k % width * stride + k / width] = values[k / width * stride + k % width];
    }
    return transposed;
  }

  private void resize(int numRows, int numColumns) {
    width = numColumns;
    stride = (width + BLOCK - 1) / BLOCK * BLOCK;
    values =
        values.length < Math.multiplyExact(numRows, stride) ? new float[numRows * stride] : values;
    sums = new float[stride];
  }

  private void round(double[] matrix, int from, int at) {
    for (int p = 0; p < width; p++) {
      values[at + p] = (float) matrix[from + p];
    }
  }

  /** into[at + p] += Σ_k x[k] · this[rows[k], p] for k in from..to and each column p. */
  public void addCombination(int[] rows, double[] x, int from, int to, double[] into, int at) {
    combine(rows, x, from, to, sums);
    for (int p = 0; p < width; p++) {
      into[at + p] += sums[p];
    }
  }

  /** Returns zeros of the padded length of a row. */
  float[] newRow() {
    return new float[stride];
  }

  void setRow(int row, float[] source) {
    System.arraycopy(source, 0, values, row * stride, stride);
  }

  /** Returns the product of consecutive values with a {@link #newRow}. */
  static float dot(float[] values, int at, float[] vector) {
    if (Kernels.HAS_VECTORS) {
      return FloatVectors.dot(values, at, vector);
    }
    float sum = 0;
    for (int p = 0; p < vector.length; p++) {
      sum += values[at + p] * vector[p];
    }
    return sum;
  }

  /** into += Σ_k weights[k] · y yᵀ vector, where y is row rows[k]. Thread-safe. */
  void addGramProduct(int[] rows, float[] weights, int count, float[] vector, float[] into) {
    if (Kernels.HAS_VECTORS) {
      for (int k = 0; k < count; k += 4) {
        FloatVectors.addGramProduct(values, rows, weights, k, count - 1, vector, into);
      }
      return;
    }
    float[] row = newRow();
    for (int k = 0; k < count; k++) {
      System.arraycopy(values, rows[k] * stride, row, 0, stride);
      float factor = weights[k] * dot(row, 0, vector);
      for (int p = 0; p < row.length; p++) {
        into[p] += factor * row[p];
      }
    }
  }

  /** Overwrites a {@link #newRow} with the sum of {@link #addCombination}. Thread-safe. */
  void combine(int[] rows, double[] x, int from, int to, float[] into) {
    if (Kernels.HAS_VECTORS) {
      FloatVectors.combine(rows, x, from, to, values, into);
      return;
    }
    Arrays.fill(into, 0);
    // The JIT compiler vectorizes only loops whose arrays have the same index.
    float[] row = new float[stride];
    for (int k = from; k < to; k++) {
      float factor = (float) x[k];
      System.arraycopy(values, rows[k] * stride, row, 0, stride);
      for (int p = 0; p < row.length; p++) {
        into[p] += factor * row[p];
      }
    }
  }
}
