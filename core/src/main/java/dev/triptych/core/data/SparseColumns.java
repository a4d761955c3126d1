package dev.triptych.core.data;

import dev.triptych.core.data.ExampleBlock.EntryVisitor;
import java.io.Serializable;
import java.lang.ref.WeakReference;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The feature values of a sparse block in column order, as slabs of consecutive rows. Thread-safe.
 */
final class SparseColumns implements Serializable {
  private static final long serialVersionUID = 1L;

  /** Their scores take a quarter of a megabyte. */
  static final int ROWS_PER_SLAB = 1 << 15;

  final int numEntries;
  final boolean hasOnlyOnes;
  private final int numRows;
  private final int numFeatures;
  private final ColumnSlab[] slabs;
  // Weak, because Spark has not accounted for this memory.
  private transient @Nullable WeakReference<RowStorage> transposed;

  SparseColumns(RowStorage rows) {
    numRows = rows.numRows;
    numFeatures = rows.numFeatures;
    numEntries = rows.start(numRows);
    hasOnlyOnes = rows.values.areOnes();
    slabs = new ColumnSlab[(numRows + ROWS_PER_SLAB - 1) / ROWS_PER_SLAB];
    Arrays.setAll(
        slabs,
        s -> ColumnSlab.of(rows, s * ROWS_PER_SLAB, Math.min(numRows, (s + 1) * ROWS_PER_SLAB)));
  }

  /** Returns the slab of exactly these rows, or null. */
  @Nullable ColumnSlab slab(int from, int to) {
    return from < to && from % ROWS_PER_SLAB == 0 && to == Math.min(numRows, from + ROWS_PER_SLAB)
        ? slabs[from / ROWS_PER_SLAB]
        : null;
  }

  long numBytes() {
    return Arrays.stream(slabs).mapToLong(ColumnSlab::numBytes).sum();
  }

  /** Returns the same entries in row order; slow. */
  RowStorage rows() {
    WeakReference<RowStorage> cached = transposed;
    RowStorage rows = cached == null ? null : cached.get();
    if (rows == null) {
      rows = transpose();
      transposed = new WeakReference<>(rows);
    }
    return rows;
  }

  private RowStorage transpose() {
    int[] offsets = new int[numRows + 1];
    forEach((row, column, value) -> offsets[row + 1]++);
    for (int r = 0; r < numRows; r++) {
      offsets[r + 1] += offsets[r];
    }
    int[] next = offsets.clone();
    int[] columns = new int[numEntries];
    double[] values = new double[numEntries];
    forEach(
        (row, column, value) -> {
          columns[next[row]] = column;
          values[next[row]++] = value;
        });
    return new RowStorage(
        numRows, numFeatures, offsets, columns, StoredValues.of(hasOnlyOnes ? null : values));
  }

  void forEach(EntryVisitor visitor) {
    for (int s = 0; s < slabs.length; s++) {
      slabs[s].forEach(s * ROWS_PER_SLAB, visitor);
    }
  }
}
