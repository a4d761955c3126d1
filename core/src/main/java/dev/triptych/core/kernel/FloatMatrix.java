package dev.triptych.core.kernel;

import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * A dense matrix in float32, whose rows are padded to whole vectors. Its products are bound by
 * cache bandwidth, so half the bytes take under half the time. Not thread-safe: it reuses its
 * array.
 */
public final class FloatMatrix {
  private static final int BLOCK = 2 * Kernels.BLOCK;

  // The padding is finite, but otherwise undefined once a matrix holds a result.
  int numRows;
  int width;
  int stride;
  float[] values = {};
  private float[] sums = {};

  /** Creates a matrix without rows. */
  public FloatMatrix() {}

  /** See {@link #set}. */
  public FloatMatrix(double[] matrix, int numRows, int width) {
    set(matrix, 0, numRows, width);
  }

  /** Copies a row-major matrix that begins at {@code matrix[at]}. */
  public void set(double[] matrix, int at, int rows, int columns) {
    resize(rows, columns);
    for (int row = 0; row < rows; row++) {
      round(matrix, at + row * width, row * stride);
    }
  }

  /** Takes a vector as each of so many rows. */
  public void repeat(double[] vector, int at, int rows, int columns) {
    resize(rows, columns);
    round(vector, at, 0);
    for (int row = 1; row < rows; row++) {
      System.arraycopy(values, 0, values, row * stride, stride);
    }
  }

  /** Becomes a matrix of zeros. */
  public void clear(int rows, int columns) {
    resize(rows, columns);
    Arrays.fill(values, 0, rows * stride, 0);
  }

  static FloatMatrix zeros(int numRows, int width) {
    FloatMatrix zeros = new FloatMatrix();
    zeros.clear(numRows, width);
    return zeros;
  }

  /** Becomes the transpose of another matrix. */
  public void setTransposed(FloatMatrix other) {
    clear(other.width, other.numRows);
    for (int row = 0; row < numRows; row++) {
      for (int p = 0; p < width; p++) {
        values[row * stride + p] = other.values[p * other.stride + row];
      }
    }
  }

  private void resize(int rows, int columns) {
    numRows = rows;
    width = columns;
    stride = (width + BLOCK - 1) / BLOCK * BLOCK;
    values = values.length < Math.multiplyExact(rows, stride) ? new float[rows * stride] : values;
    sums = sums.length == stride ? sums : newRow();
  }

  private void round(double[] matrix, int from, int at) {
    for (int p = 0; p < width; p++) {
      values[at + p] = (float) matrix[from + p];
    }
    Arrays.fill(values, at + width, at + stride, 0);
  }

  /** Sets this[row, columns[k]] to x[k] for k in from..to. */
  public void scatter(int row, int[] columns, double[] x, int from, int to) {
    for (int k = from; k < to; k++) {
      values[row * stride + columns[k]] = (float) x[k];
    }
  }

  /** Adds this matrix to the row-major one that begins at {@code into[at]}. */
  public void addTo(double[] into, int at) {
    for (int row = 0; row < numRows; row++) {
      widen(values, row * stride, into, at + row * width);
    }
  }

  private void widen(float[] source, int from, double[] into, int at) {
    for (int p = 0; p < width; p++) {
      into[at + p] += source[from + p];
    }
  }

  /** this += left · right. */
  public void addProduct(FloatMatrix left, FloatMatrix right) {
    addProduct(left.values, left.stride, 1, right);
  }

  /** this += leftᵀ · right. */
  public void addTransposedProduct(FloatMatrix left, FloatMatrix right) {
    addProduct(left.values, 1, left.stride, right);
  }

  /** Netlib's Java code multiplies matrices of a mini-batch's size without vector instructions. */
  private void addProduct(float[] left, int rowStep, int columnStep, FloatMatrix right) {
    if (Kernels.HAS_VECTORS) {
      FloatVectors.multiply(left, rowStep, columnStep, right, this);
      return;
    }
    int[] rows = IntStream.range(0, right.numRows).toArray();
    double[] factors = new double[rows.length];
    for (int row = 0; row < numRows; row++) {
      for (int k = 0; k < rows.length; k++) {
        factors[k] = left[row * rowStep + k * columnStep];
      }
      right.addCombination(rows, factors, 0, rows.length, this, row);
    }
  }

  /** into[at + p] += Σ_k x[k] · this[rows[k], p] for k in from..to and each column p. */
  public void addCombination(int[] rows, double[] x, int from, int to, double[] into, int at) {
    combine(rows, x, from, to, sums);
    widen(sums, 0, into, at);
  }

  /** The same for a row of a matrix with as many columns. */
  public void addCombination(int[] rows, double[] x, int from, int to, FloatMatrix into, int row) {
    accumulate(rows, x, from, to, into.values, row * stride);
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
    Arrays.fill(into, 0);
    accumulate(rows, x, from, to, into, 0);
  }

  private void accumulate(int[] rows, double[] x, int from, int to, float[] into, int at) {
    if (Kernels.HAS_VECTORS) {
      FloatVectors.combine(rows, x, from, to, values, stride, into, at);
      return;
    }
    // The JIT compiler vectorizes only loops whose arrays have the same index.
    float[] sum = Arrays.copyOfRange(into, at, at + stride);
    float[] row = newRow();
    for (int k = from; k < to; k++) {
      float factor = (float) x[k];
      System.arraycopy(values, rows[k] * stride, row, 0, stride);
      for (int p = 0; p < row.length; p++) {
        sum[p] += factor * row[p];
      }
    }
    System.arraycopy(sum, 0, into, at, stride);
  }
}
