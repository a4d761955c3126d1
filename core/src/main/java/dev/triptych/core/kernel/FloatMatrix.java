package dev.triptych.core.kernel;

import java.util.Arrays;

/**
 * A dense matrix rounded to float32, the right factor of products with sparse rows. These are bound
 * by cache bandwidth, so half the bytes take under half the time. Not thread-safe.
 */
public final class FloatMatrix {
  private static final int BLOCK = 2 * Kernels.BLOCK;

  private final int width;
  private final int stride;
  private final float[] values;
  private final float[] sums;

  /** Copies the first rows of a row-major matrix, and pads each to whole vectors. */
  public FloatMatrix(double[] matrix, int numRows, int width) {
    this.width = width;
    stride = (width + BLOCK - 1) / BLOCK * BLOCK;
    values = new float[Math.multiplyExact(numRows, stride)];
    sums = new float[stride];
    for (int row = 0; row < numRows; row++) {
      round(matrix, row * width, row * stride);
    }
  }

  private void round(double[] matrix, int from, int at) {
    for (int p = 0; p < width; p++) {
      values[at + p] = (float) matrix[from + p];
    }
  }

  /** into[at + p] += Σ_k x[k] · this[rows[k], p] for k in from..to and each column p. */
  public void addCombination(int[] rows, double[] x, int from, int to, double[] into, int at) {
    if (Kernels.HAS_VECTORS) {
      FloatVectors.combine(rows, x, from, to, values, sums);
    } else {
      combine(rows, x, from, to);
    }
    for (int p = 0; p < width; p++) {
      into[at + p] += sums[p];
    }
  }

  private void combine(int[] rows, double[] x, int from, int to) {
    Arrays.fill(sums, 0);
    // The JIT compiler vectorizes only loops whose arrays have the same index.
    float[] row = new float[stride];
    for (int k = from; k < to; k++) {
      float factor = (float) x[k];
      System.arraycopy(values, rows[k] * stride, row, 0, stride);
      for (int p = 0; p < row.length; p++) {
        sums[p] += factor * row[p];
      }
    }
  }
}
