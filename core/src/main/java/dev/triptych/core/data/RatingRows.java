package dev.triptych.core.data;

import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Builds blocks in which a row holds all ratings of one user, a column stands for an item, and the
 * label is the user's number; or the other way around. Unlike other blocks, these store ratings of
 * 0, and a column repeats if an item was rated twice.
 */
public final class RatingRows {
  /** Selects ratings by their row's label and their column. */
  public interface Filter {
    boolean keeps(int label, int column);
  }

  private RatingRows() {}

  /**
   * Groups ratings into consecutive rows. The result does not depend on their order.
   *
   * @param triples each with row, column and the bits of a float, for many ratings
   */
  public static ExampleBlock of(int firstRow, int numRows, int numColumns, List<int[]> triples) {
    int[] offsets = new int[numRows + 1];
    for (int[] part : triples) {
      for (int k = 0; k < part.length; k += 3) {
        offsets[part[k] - firstRow + 1]++;
      }
    }
    for (int r = 0; r < numRows; r++) {
      offsets[r + 1] = Math.addExact(offsets[r + 1], offsets[r]);
    }
    long[] entries = new long[offsets[numRows]];
    int[] next = offsets.clone();
    for (int[] part : triples) {
      for (int k = 0; k < part.length; k += 3) {
        entries[next[part[k] - firstRow]++] =
            ((long) part[k + 1] << 32) | Integer.toUnsignedLong(part[k + 2]);
      }
    }
    for (int r = 0; r < numRows; r++) {
      Arrays.sort(entries, offsets[r], offsets[r + 1]);
    }
    int[] columns = new int[entries.length];
    double[] values = new double[entries.length];
    for (int e = 0; e < entries.length; e++) {
      columns[e] = (int) (entries[e] >>> 32);
      values[e] = Float.intBitsToFloat((int) entries[e]);
    }
    double[] labels = IntStream.range(firstRow, firstRow + numRows).asDoubleStream().toArray();
    return block(labels, numColumns, offsets, columns, values);
  }

  private static ExampleBlock block(
      double[] labels, int numColumns, int[] offsets, int[] columns, double[] values) {
    int length = offsets[labels.length];
    return new ExampleBlock(
        labels,
        null,
        new RowStorage(
            labels.length,
            numColumns,
            offsets,
            Arrays.copyOf(columns, length),
            StoredValues.compress(values, length)));
  }

  /** Returns the same rows with some of their ratings. */
  public static ExampleBlock filter(ExampleBlock block, Filter filter) {
    RowStorage rows = block.rows();
    int[] offsets = new int[rows.numRows + 1];
    int[] columns = new int[rows.start(rows.numRows)];
    double[] values = new double[columns.length];
    double[] labels = new double[rows.numRows];
    for (int r = 0, next = 0; r < rows.numRows; r++) {
      labels[r] = block.label(r);
      rows.copyRow(r, columns, values, next);
      for (int e = next, end = next + rows.length(r); e < end; e++) {
        if (filter.keeps((int) labels[r], columns[e])) {
          columns[next] = columns[e];
          values[next++] = values[e];
        }
      }
      offsets[r + 1] = next;
    }
    return block(labels, rows.numFeatures, offsets, columns, values);
  }

  /**
   * Joins two blocks of the same users for validation. A user with held-out ratings gets a row of
   * weight 0 with the training ratings, followed by one row for each held-out rating, its label.
   */
  public static ExampleBlock withContext(ExampleBlock training, ExampleBlock heldOut) {
    int[] users =
        IntStream.range(0, heldOut.numRows()).filter(r -> heldOut.rowLength(r) > 0).toArray();
    int numHeldOut = Math.toIntExact(heldOut.numStored());
    double[] labels = new double[users.length + numHeldOut];
    double[] weights = new double[labels.length];
    int[] offsets = new int[labels.length + 1];
    int[] columns =
        new int[Math.addExact(Arrays.stream(users).map(training::rowLength).sum(), numHeldOut)];
    double[] values = new double[columns.length];
    int row = 0;
    for (int user : users) {
      training.rows().copyRow(user, columns, values, offsets[row]);
      offsets[row + 1] = offsets[row] + training.rowLength(user);
      row++;
      for (int k = 0; k < heldOut.rowLength(user); k++, row++) {
        columns[offsets[row]] = heldOut.columnAt(user, k);
        labels[row] = heldOut.valueAt(user, k);
        weights[row] = 1;
        offsets[row + 1] = offsets[row] + 1;
      }
    }
    return block(labels, training.numFeatures(), offsets, columns, values).withWeights(weights);
  }
}
