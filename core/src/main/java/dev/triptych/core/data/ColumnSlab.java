package dev.triptych.core.data;

import dev.triptych.core.data.ExampleBlock.EntryVisitor;
import java.io.Serializable;
import java.util.Arrays;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Up to 2^15 sparse rows in column order. A full pass reads the weights in ascending order, and its
 * random accesses go to the rows' scores, which fit in the CPU cache.
 *
 * <p>A frequent column is a run of row numbers, omitted if every row has the column, with one value
 * if all are equal. Rare columns are a flat list of entries, which avoids a mispredicted loop exit
 * for each.
 */
final class ColumnSlab implements Serializable {
  private static final long serialVersionUID = 1L;

  private static final int MIN_RUN = 16;

  private final int numRows;
  private final int[] runColumns;
  // Negative for a run with a single value.
  private final int[] runLengths;
  private final char[] runRows;
  private final StoredValues runValues;
  private final int[] rareColumns;
  private final char[] rareRows;
  private final StoredValues rareValues;

  /** Transposes the rows from..to with a counting sort. */
  static ColumnSlab of(RowStorage source, int from, int to) {
    int[] columns = Objects.requireNonNull(source.columns);
    int begin = source.start(from);
    int end = source.start(to);
    int[] next = new int[source.numFeatures];
    for (int e = begin; e < end; e++) {
      next[columns[e]]++;
    }
    int[] occurring = new int[Math.min(next.length, end - begin) + 1];
    int numOccurring = 0;
    for (int j = 0; j < next.length; j++) {
      occurring[numOccurring] = j;
      numOccurring += -next[j] >>> 31;
    }
    int[] starts = new int[numOccurring + 1];
    for (int k = 0; k < numOccurring; k++) {
      starts[k + 1] = starts[k] + next[occurring[k]];
      next[occurring[k]] = starts[k];
    }
    char[] rows = new char[end - begin];
    double[] values = source.values.areOnes() ? null : new double[rows.length];
    if (values != null) {
      // Skipping the ones saves most of the random writes.
      Arrays.fill(values, 1);
    }
    for (int r = from, e = begin; r < to; r++) {
      for (int rowEnd = source.start(r + 1); e < rowEnd; e++) {
        int at = next[columns[e]]++;
        rows[at] = (char) (r - from);
        double value = source.values.get(e);
        if (values != null && value != 1) {
          values[at] = value;
        }
      }
    }
    return new ColumnSlab(to - from, occurring, starts, rows, values);
  }

  /** Encodes a CSC matrix, and overwrites its rows and values; null stands for ones. */
  private ColumnSlab(
      int numRows, int[] columns, int[] starts, char[] rows, double @Nullable [] values) {
    this.numRows = numRows;
    int numRuns = 0;
    int numRare = 0;
    for (int k = 0; k < starts.length - 1; k++) {
      int length = starts[k + 1] - starts[k];
      numRuns += length < MIN_RUN ? 0 : 1;
      numRare += length < MIN_RUN ? length : 0;
    }
    runColumns = new int[numRuns];
    runLengths = new int[numRuns];
    rareColumns = new int[numRare];
    rareRows = new char[numRare];
    double[] ofRare = new double[values == null ? 0 : numRare];
    int keptRows = 0;
    int keptValues = 0;
    for (int k = 0, run = 0, rare = 0; k < starts.length - 1; k++) {
      int start = starts[k];
      int length = starts[k + 1] - start;
      if (length < MIN_RUN) {
        for (int e = start; e < start + length; e++, rare++) {
          rareColumns[rare] = columns[k];
          rareRows[rare] = rows[e];
          if (values != null) {
            ofRare[rare] = values[e];
          }
        }
        continue;
      }
      boolean isConstant = values == null || isConstant(values, start, length);
      runColumns[run] = columns[k];
      runLengths[run++] = isConstant ? -length : length;
      if (values != null) {
        System.arraycopy(values, start, values, keptValues, isConstant ? 1 : length);
        keptValues += isConstant ? 1 : length;
      }
      if (isConstant || length < numRows) {
        System.arraycopy(rows, start, rows, keptRows, length);
        keptRows += length;
      }
    }
    runRows = Arrays.copyOf(rows, keptRows);
    runValues = values == null ? StoredValues.of(null) : StoredValues.compress(values, keptValues);
    rareValues = StoredValues.compress(ofRare, ofRare.length);
  }

  private static boolean isConstant(double[] values, int start, int length) {
    for (int e = start + 1; e < start + length; e++) {
      if (values[e] != values[start]) {
        return false;
      }
    }
    return true;
  }

  /** scores[r] ← w·x_r. */
  void scores(double[] weights, double[] scores) {
    Arrays.fill(scores, 0, numRows, 0);
    for (int k = 0, e = 0, v = 0; k < runColumns.length; k++) {
      int length = runLengths[k];
      double weight = weights[runColumns[k]];
      if (length < 0) {
        addAtRows(weight * runValues.get(v++), e, e - length, scores);
        e -= length;
      } else if (length == numRows) {
        runValues.addScaled(v, length, weight, scores);
        v += length;
      } else {
        for (int i = 0; i < length; i++) {
          scores[runRows[e + i]] += weight * runValues.get(v + i);
        }
        e += length;
        v += length;
      }
    }
    addRareScores(weights, scores);
  }

  // The inner loops are methods of their own, so that the JIT keeps their variables in registers.
  private void addAtRows(double addend, int from, int to, double[] scores) {
    for (int e = from; e < to; e++) {
      scores[runRows[e]] += addend;
    }
  }

  private void addRareScores(double[] weights, double[] scores) {
    for (int e = 0; e < rareColumns.length; e++) {
      scores[rareRows[e]] += weights[rareColumns[e]] * rareValues.get(e);
    }
  }

  /** target += Σ_r scales[r] x_r. */
  void addRows(double[] scales, double[] target) {
    for (int k = 0, e = 0, v = 0; k < runColumns.length; k++) {
      int length = runLengths[k];
      double sum = 0;
      if (length < 0) {
        sum = sumAtRows(scales, e, e - length) * runValues.get(v++);
        e -= length;
      } else if (length == numRows) {
        sum = runValues.dot(v, length, scales);
        v += length;
      } else {
        for (int i = 0; i < length; i++) {
          sum += scales[runRows[e + i]] * runValues.get(v + i);
        }
        e += length;
        v += length;
      }
      target[runColumns[k]] += sum;
    }
    addRareRows(scales, target);
  }

  private void addRareRows(double[] scales, double[] target) {
    for (int e = 0; e < rareColumns.length; e++) {
      target[rareColumns[e]] += scales[rareRows[e]] * rareValues.get(e);
    }
  }

  private double sumAtRows(double[] scales, int from, int to) {
    double sum = 0;
    int e = from;
    for (; e < to - 3; e += 4) {
      sum +=
          scales[runRows[e]]
              + scales[runRows[e + 1]]
              + (scales[runRows[e + 2]] + scales[runRows[e + 3]]);
    }
    for (; e < to; e++) {
      sum += scales[runRows[e]];
    }
    return sum;
  }

  /** Visits all entries in ascending order of column. */
  void forEach(int firstRow, EntryVisitor visitor) {
    for (int k = 0, e = 0, v = 0, rare = 0; k < runColumns.length || rare < rareColumns.length; ) {
      if (k == runColumns.length
          || (rare < rareColumns.length && rareColumns[rare] < runColumns[k])) {
        visitor.visit(firstRow + rareRows[rare], rareColumns[rare], rareValues.get(rare));
        rare++;
      } else {
        int length = runLengths[k];
        for (int i = 0; i < Math.abs(length); i++) {
          visitor.visit(
              firstRow + (length == numRows ? i : runRows[e++]),
              runColumns[k],
              runValues.get(length < 0 ? v : v + i));
        }
        v += Math.max(1, length);
        k++;
      }
    }
  }

  long numBytes() {
    return 8L * runColumns.length
        + 2L * runRows.length
        + 6L * rareColumns.length
        + runValues.numBytes()
        + rareValues.numBytes();
  }
}
