package dev.triptych.core.data;

import java.util.Objects;

/** Maps feature j to (x_j − μ_j) s_j, where only some ascending columns have a mean μ_j. */
final class CenteredRows {
  private CenteredRows() {}

  static RowStorage of(RowStorage rows, int[] centered, double[] means, double[] factors) {
    if (rows.columns == null) {
      return dense(rows, centered, means, factors);
    } else if (centered.length > 0) {
      return sparse(rows, centered, means, factors);
    }
    double[] scaled = new double[rows.start(rows.numRows)];
    for (int e = 0; e < scaled.length; e++) {
      scaled[e] = rows.values.get(e) * factors[rows.columns[e]];
    }
    return rows.withValues(StoredValues.of(StoredValues.unlessOnes(scaled)));
  }

  private static RowStorage dense(
      RowStorage rows, int[] centered, double[] means, double[] factors) {
    double[] shifts = new double[rows.numFeatures];
    for (int c = 0; c < centered.length; c++) {
      shifts[centered[c]] = means[c];
    }
    double[] given = rows.values.array();
    double[] values = new double[given.length];
    for (int start = 0; start < values.length; start += shifts.length) {
      for (int j = 0; j < shifts.length; j++) {
        values[start + j] = (given[start + j] - shifts[j]) * factors[j];
      }
    }
    return rows.withValues(StoredValues.of(values));
  }

  /** Merges the stored columns of each row with the centered ones. */
  private static RowStorage sparse(
      RowStorage rows, int[] centered, double[] means, double[] factors) {
    int[] stored = Objects.requireNonNull(rows.columns);
    int[] offsets = mergedOffsets(rows, stored, centered);
    double[] values = new double[offsets[rows.numRows]];
    boolean addsColumns = values.length > stored.length;
    int[] columns = addsColumns ? new int[values.length] : stored;
    for (int r = 0, next = 0; r < rows.numRows; r++) {
      int e = rows.start(r);
      int end = rows.start(r + 1);
      for (int c = 0; c <= centered.length; c++) {
        int shifted = c < centered.length ? centered[c] : Integer.MAX_VALUE;
        for (; e < end && stored[e] < shifted; e++, next++) {
          values[next] = rows.values.get(e) * factors[stored[e]];
          if (addsColumns) {
            columns[next] = stored[e];
          }
        }
        if (c < centered.length) {
          double value = e < end && stored[e] == shifted ? rows.values.get(e++) : 0;
          if (addsColumns) {
            columns[next] = shifted;
          }
          values[next++] = (value - means[c]) * factors[shifted];
        }
      }
    }
    return new RowStorage(
        rows.numRows,
        rows.numFeatures,
        offsets,
        columns,
        StoredValues.of(StoredValues.unlessOnes(values)));
  }

  private static int[] mergedOffsets(RowStorage rows, int[] stored, int[] centered) {
    int[] offsets = new int[rows.numRows + 1];
    for (int r = 0; r < rows.numRows; r++) {
      int length = rows.length(r);
      int e = rows.start(r);
      int end = rows.start(r + 1);
      for (int shifted : centered) {
        while (e < end && stored[e] < shifted) {
          e++;
        }
        length += e < end && stored[e] == shifted ? 0 : 1;
      }
      offsets[r + 1] = Math.addExact(offsets[r], length);
    }
    return offsets;
  }
}
