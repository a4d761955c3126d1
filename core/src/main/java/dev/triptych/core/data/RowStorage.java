package dev.triptych.core.data;

import static dev.triptych.core.Arguments.check;

import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/** The feature values of a block in row order: CSR or dense. Immutable. */
final class RowStorage implements Serializable {
  private static final long serialVersionUID = 1L;

  final int numRows;
  final int numFeatures;
  // Row r has the entries offsets[r] to offsets[r + 1] - 1. Both arrays are null in a dense block.
  final int @Nullable [] offsets;
  final int @Nullable [] columns;
  final StoredValues values;

  RowStorage(
      int numRows,
      int numFeatures,
      int @Nullable [] offsets,
      int @Nullable [] columns,
      StoredValues values) {
    this.numRows = numRows;
    this.numFeatures = numFeatures;
    this.offsets = offsets;
    this.columns = columns;
    this.values = values;
  }

  /** Validates the CSR structure. */
  static RowStorage sparse(
      int numRows, int numFeatures, int[] offsets, int[] columns, StoredValues values) {
    check(offsets.length == numRows + 1, "rowOffsets must have one entry more than labels");
    check(
        offsets[0] == 0 && offsets[numRows] == columns.length,
        "rowOffsets must span columnIndices");
    for (int r = 0; r < numRows; r++) {
      check(offsets[r] <= offsets[r + 1], "rowOffsets must ascend");
    }
    for (int r = 0; r < numRows; r++) {
      int previous = -1;
      for (int e = offsets[r]; e < offsets[r + 1]; e++) {
        if (columns[e] <= previous || columns[e] >= numFeatures) {
          throw new IllegalArgumentException(
              "column indices must ascend and stay below numFeatures");
        }
        previous = columns[e];
      }
    }
    return new RowStorage(numRows, numFeatures, offsets, columns, values);
  }

  RowStorage withValues(StoredValues others) {
    return new RowStorage(numRows, numFeatures, offsets, columns, others);
  }

  /** Returns the index of a row's first entry, or the number of entries for row {@code numRows}. */
  int start(int row) {
    return offsets == null ? row * numFeatures : offsets[row];
  }

  int length(int row) {
    return offsets == null ? numFeatures : offsets[row + 1] - offsets[row];
  }

  int column(int row, int k) {
    return columns == null ? k : columns[start(row) + k];
  }

  /** Copies a row's columns, and its values unless {@code toValues} is null. */
  void copyRow(int row, int[] toColumns, double @Nullable [] toValues, int at) {
    int length = length(row);
    if (columns == null) {
      for (int k = 0; k < length; k++) {
        toColumns[at + k] = k;
      }
    } else {
      System.arraycopy(columns, start(row), toColumns, at, length);
    }
    if (toValues != null) {
      values.copyTo(start(row), toValues, at, length);
    }
  }

  long numBytes() {
    return values.numBytes()
        + (columns == null ? 0 : Integer.BYTES * (numRows + 1L + columns.length));
  }
}
