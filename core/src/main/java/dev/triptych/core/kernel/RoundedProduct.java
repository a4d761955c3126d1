package dev.triptych.core.kernel;

import java.util.Arrays;

/**
 * Multiplies dense matrices in float32. Both factors are rounded into strips, and two strips give a
 * tile of the result that stays in registers (Goto, van de Geijn, TOMS 2008). Netlib's Java code
 * multiplies matrices of a mini-batch's size without vector instructions. Not thread-safe: it
 * reuses its arrays.
 */
public final class RoundedProduct {
  static final int TILE_ROWS = 4;
  private static final int TILE_COLUMNS =
      Kernels.HAS_VECTORS ? FloatVectors.TILE_COLUMNS : Kernels.BLOCK;

  private final float[] tile = new float[TILE_ROWS * TILE_COLUMNS];
  private float[] leftStrips = {};
  private float[] rightStrip = {};

  /** A matrix with {@code values[at + i · rowStep + j · columnStep]} in row i and column j. */
  @SuppressWarnings("ArrayRecordComponent")
  public record Matrix(
      double[] values, int at, int numRows, int numColumns, int rowStep, int columnStep) {
    /** Describes a row-major matrix. */
    public Matrix(double[] values, int at, int numRows, int numColumns) {
      this(values, at, numRows, numColumns, numColumns, 1);
    }

    public Matrix transposed() {
      return new Matrix(values, at, numColumns, numRows, columnStep, rowStep);
    }

    /** Rounds up to {@code width} columns into a row-major strip of that width. */
    private void round(int first, int width, float[] strip, int to) {
      int count = Math.min(width, numColumns - first);
      if (count < width) { // Stale values could be subnormal, which is slow.
        Arrays.fill(strip, to, to + numRows * width, 0);
      }
      for (int j = 0; j < count; j++) {
        int from = at + (first + j) * columnStep;
        for (int i = 0; i < numRows; i++) {
          strip[to + i * width + j] = (float) values[from + i * rowStep];
        }
      }
    }
  }

  /** Adds left · right to the row-major matrix that begins at {@code into[at]}. */
  public void add(Matrix left, Matrix right, double[] into, int at) {
    int length = left.numColumns;
    leftStrips = atLeast(leftStrips, Math.multiplyExact(left.numRows + TILE_ROWS, length));
    rightStrip = atLeast(rightStrip, Math.multiplyExact(TILE_COLUMNS, length));
    Matrix byColumn = left.transposed();
    for (int i = 0; i < left.numRows; i += TILE_ROWS) {
      byColumn.round(i, TILE_ROWS, leftStrips, i * length);
    }
    for (int j = 0; j < right.numColumns; j += TILE_COLUMNS) {
      right.round(j, TILE_COLUMNS, rightStrip, 0);
      int width = Math.min(TILE_COLUMNS, right.numColumns - j);
      for (int i = 0; i < left.numRows; i += TILE_ROWS) {
        multiplyStrips(i * length, length);
        for (int row = 0; row < Math.min(TILE_ROWS, left.numRows - i); row++) {
          addTileRow(row, width, into, at + (i + row) * right.numColumns + j);
        }
      }
    }
  }

  private static float[] atLeast(float[] array, int length) {
    return array.length < length ? new float[length] : array;
  }

  private void multiplyStrips(int leftAt, int length) {
    if (Kernels.HAS_VECTORS) {
      FloatVectors.multiply(leftStrips, leftAt, rightStrip, length, tile);
      return;
    }
    for (int j = 0; j < TILE_COLUMNS; j++) {
      float a = 0;
      float b = 0;
      float c = 0;
      float d = 0;
      for (int k = 0; k < length; k++) {
        float factor = rightStrip[k * TILE_COLUMNS + j];
        int at = leftAt + k * TILE_ROWS;
        a += leftStrips[at] * factor;
        b += leftStrips[at + 1] * factor;
        c += leftStrips[at + 2] * factor;
        d += leftStrips[at + 3] * factor;
      }
      tile[j] = a;
      tile[TILE_COLUMNS + j] = b;
      tile[2 * TILE_COLUMNS + j] = c;
      tile[3 * TILE_COLUMNS + j] = d;
    }
  }

  private void addTileRow(int row, int width, double[] into, int at) {
    for (int j = 0; j < width; j++) {
      into[at + j] += tile[row * TILE_COLUMNS + j];
    }
  }
}
