package dev.triptych.core.data;

import dev.triptych.core.kernel.Fma;
import dev.triptych.core.kernel.Kernels;

/** Products of rows with weights. {@link ExampleBlock} documents each operation. */
final class RowKernels {

  private RowKernels() {}

  static double dot(RowStorage rows, int row, double[] weights) {
    int[] columns = rows.columns;
    StoredValues values = rows.values;
    int e = rows.start(row);
    if (columns == null) {
      return Fma.blas().ddot(rows.numFeatures, values.array(), e, 1, weights, 0, 1);
    }
    int end = rows.start(row + 1);
    // Four independent sums keep the pipeline full.
    double s0 = 0;
    double s1 = 0;
    double s2 = 0;
    double s3 = 0;
    double[] table = values.table;
    byte[] codes = values.codes;
    if (table == null) {
      for (; e < end - 3; e += 4) {
        s0 += weights[columns[e]];
        s1 += weights[columns[e + 1]];
        s2 += weights[columns[e + 2]];
        s3 += weights[columns[e + 3]];
      }
      for (; e < end; e++) {
        s0 += weights[columns[e]];
      }
    } else if (codes == null) {
      for (; e < end - 3; e += 4) {
        s0 += table[e] * weights[columns[e]];
        s1 += table[e + 1] * weights[columns[e + 1]];
        s2 += table[e + 2] * weights[columns[e + 2]];
        s3 += table[e + 3] * weights[columns[e + 3]];
      }
      for (; e < end; e++) {
        s0 += table[e] * weights[columns[e]];
      }
    } else {
      for (; e < end - 3; e += 4) {
        s0 += table[codes[e] & 0xFF] * weights[columns[e]];
        s1 += table[codes[e + 1] & 0xFF] * weights[columns[e + 1]];
        s2 += table[codes[e + 2] & 0xFF] * weights[columns[e + 2]];
        s3 += table[codes[e + 3] & 0xFF] * weights[columns[e + 3]];
      }
      for (; e < end; e++) {
        s0 += table[codes[e] & 0xFF] * weights[columns[e]];
      }
    }
    return s0 + s1 + (s2 + s3);
  }

  static void scores(RowStorage rows, int from, int to, double[] weights, double[] scores) {
    if (rows.columns == null && rows.numFeatures > 0) {
      multiplyDense(rows, "T", from, to, weights, 0, scores);
      return;
    }
    if (ShortRows.suit(rows, from, to)) {
      ShortRows.scores(rows, from, to, weights, scores);
      return;
    }
    for (int row = from; row < to; row++) {
      scores[row - from] = dot(rows, row, weights);
    }
  }

  static void addRows(RowStorage rows, int from, int to, double[] scales, double[] target) {
    if (rows.columns == null && rows.numFeatures > 0) {
      multiplyDense(rows, "N", from, to, scales, 1, target);
      return;
    }
    if (ShortRows.suit(rows, from, to)) {
      ShortRows.addRows(rows, from, to, scales, target);
      return;
    }
    for (int row = from; row < to; row++) {
      if (scales[row - from] != 0) {
        addRow(rows, row, scales[row - from], target);
      }
    }
  }

  static void addSquaredRows(RowStorage rows, int from, int to, double[] scales, double[] target) {
    int[] columns = rows.columns;
    for (int row = from; row < to; row++) {
      double scale = scales[row - from];
      for (int start = rows.start(row), e = start, end = rows.start(row + 1); e < end; e++) {
        double value = rows.values.get(e);
        target[columns == null ? e - start : columns[e]] += scale * value * value;
      }
    }
  }

  /** y ← beta y + X x, where the columns of X (or of its transpose) are the rows from..to. */
  private static void multiplyDense(
      RowStorage rows, String transpose, int from, int to, double[] x, double beta, double[] y) {
    int d = rows.numFeatures;
    Fma.blas()
        .dgemv(
            transpose, d, to - from, 1, rows.values.array(), from * d, d, x, 0, 1, beta, y, 0, 1);
  }

  static void addRow(RowStorage rows, int row, double scale, double[] target) {
    int[] columns = rows.columns;
    StoredValues values = rows.values;
    int start = rows.start(row);
    int end = rows.start(row + 1);
    double[] table = values.table;
    byte[] codes = values.codes;
    if (columns == null) {
      double[] dense = values.array();
      for (int j = 0; j < end - start; j++) {
        target[j] += scale * dense[start + j];
      }
    } else if (table == null) {
      for (int e = start; e < end; e++) {
        target[columns[e]] += scale;
      }
    } else if (codes == null) {
      for (int e = start; e < end; e++) {
        target[columns[e]] += scale * table[e];
      }
    } else {
      for (int e = start; e < end; e++) {
        target[columns[e]] += scale * table[codes[e] & 0xFF];
      }
    }
  }

  static void addProducts(
      RowStorage rows, int row, double[] weights, int width, double[] into, int at) {
    int[] columns = rows.columns;
    StoredValues values = rows.values;
    int start = rows.start(row);
    int length = rows.length(row);
    for (int k = 0; k < length; k++) {
      double x = values.get(start + k);
      if (x != 0) {
        int from = (columns == null ? k : columns[start + k]) * width;
        Kernels.axpy(x, weights, from, into, at, width);
      }
    }
  }

  static void addOuter(
      RowStorage rows, int row, double[] factors, int at, int width, double[] target) {
    int[] columns = rows.columns;
    StoredValues values = rows.values;
    int start = rows.start(row);
    int length = rows.length(row);
    for (int k = 0; k < length; k++) {
      double x = values.get(start + k);
      if (x != 0) {
        int from = (columns == null ? k : columns[start + k]) * width;
        Kernels.axpy(x, factors, at, target, from, width);
      }
    }
  }
}
