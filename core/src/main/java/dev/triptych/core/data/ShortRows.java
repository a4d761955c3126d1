package dev.triptych.core.data;

import java.util.Arrays;
import java.util.Objects;

/**
 * Kernels for sparse rows with few entries, such as those of a one-hot table. One loop covers all
 * rows, because the setup of a compiled loop would cost more than the entries of one.
 */
final class ShortRows {
  private static final int MAX_MEAN_LENGTH = 10;

  private ShortRows() {}

  /** Returns true if these kernels are the faster ones for the rows from..to. */
  static boolean suit(RowStorage rows, int from, int to) {
    return rows.columns != null
        && rows.start(to) - rows.start(from) <= (long) MAX_MEAN_LENGTH * (to - from);
  }

  /** See {@link ExampleBlock#scores}. */
  static void scores(RowStorage rows, int from, int to, double[] weights, double[] scores) {
    int[] offsets = Objects.requireNonNull(rows.offsets);
    int[] columns = Objects.requireNonNull(rows.columns);
    StoredValues values = rows.values;
    int row = from - 1;
    int end = offsets[from];
    double sum = 0;
    for (int e = end, last = offsets[to]; e < last; e++) {
      while (e == end) {
        end = offsets[++row + 1];
        scores[row - from] = 0;
        sum = 0;
      }
      sum += values.get(e) * weights[columns[e]];
      scores[row - from] = sum;
    }
    Arrays.fill(scores, row + 1 - from, to - from, 0);
  }

  /** See {@link ExampleBlock#addRows}. */
  static void addRows(RowStorage rows, int from, int to, double[] scales, double[] target) {
    int[] offsets = Objects.requireNonNull(rows.offsets);
    int[] columns = Objects.requireNonNull(rows.columns);
    StoredValues values = rows.values;
    int row = from - 1;
    int end = offsets[from];
    double scale = 0;
    for (int e = end, last = offsets[to]; e < last; e++) {
      while (e == end) {
        end = offsets[++row + 1];
        scale = scales[row - from];
      }
      target[columns[e]] += scale * values.get(e);
    }
  }
}
