package dev.triptych.datasets;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.ExampleGenerator;
import java.util.Iterator;

/**
 * Generated rows as text that Triptych reads back exactly, many lines at a time. Ratings are {@code
 * user,item,rating}, and other rows are LIBSVM. No text ends with a line break. Holds a bounded
 * number of values, however many rows are written.
 */
public final class RowText implements Iterator<String> {
  private static final int MAX_ROWS_AT_ONCE = 4096;
  private static final int VALUES_AT_ONCE = 1 << 17;

  private final ExampleGenerator generator;
  private final boolean areRatings;
  private final long end;
  private final StringBuilder lines = new StringBuilder();
  private long next;
  private int rowsAtOnce = 1;

  /** Takes rows {@code from} to {@code to} − 1. Only ratings have a header. */
  public RowText(ExampleGenerator generator, long from, long to, boolean withHeader) {
    this.generator = generator;
    this.areRatings = generator instanceof LowRankRatings;
    this.next = from;
    this.end = to;
    lines.append(areRatings && withHeader ? "user,item,rating\n" : "");
  }

  @Override
  public boolean hasNext() {
    return next < end;
  }

  @Override
  public String next() {
    ExampleBlock block = generator.rows(next, Math.min(end, next + rowsAtOnce));
    for (int row = 0; row < block.numRows(); row++) {
      lines.append(row == 0 ? "" : "\n");
      if (areRatings) {
        append(block.valueAt(row, 0)).append(',');
        append(block.valueAt(row, 1)).append(',');
        append(block.label(row));
      } else {
        appendLibsvm(block, row);
      }
    }
    next += block.numRows();
    int longest = Math.max(1, block.rowLength(0));
    rowsAtOnce = Math.max(1, Math.min(MAX_ROWS_AT_ONCE, VALUES_AT_ONCE / longest));
    String text = lines.toString();
    lines.setLength(0);
    return text;
  }

  /** Writes indices from 1, and leaves out zeros. */
  private void appendLibsvm(ExampleBlock block, int row) {
    append(block.label(row));
    int length = block.rowLength(row);
    for (int k = 0; k < length; k++) {
      double value = block.valueAt(row, k);
      if (value != 0) {
        lines.append(' ').append(block.columnAt(row, k) + 1).append(':');
        append(value);
      }
    }
  }

  /** Writes whole numbers without a point. */
  private StringBuilder append(double value) {
    return value == (int) value ? lines.append((int) value) : lines.append(value);
  }
}
