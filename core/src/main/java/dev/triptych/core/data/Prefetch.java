package dev.triptych.core.data;

import java.util.List;

/**
 * Loads a tile of shuffled sparse rows into the CPU cache before they are used.
 *
 * <p>A loop that computes row by row waits for one cache miss at a time. Java has no prefetch
 * instruction, but the processor overlaps the misses of a loop that only reads. Dense rows are left
 * to the hardware prefetcher.
 */
public final class Prefetch {
  /** The number of rows to load at once: enough to overlap misses, and few enough for L1 and L2. */
  public static final int TILE_ROWS = 32;

  private static final int MAX_ENTRIES_PER_ROW = 32;

  // Not final, so that the JIT compiler cannot remove the reads that are compared with it.
  private static long sentinel = Long.MIN_VALUE + 1;

  private Prefetch() {}

  /**
   * Loads the rows {@code rows[from..to)}, and the weights and gradients of their features.
   *
   * @param width the number of adjacent parameters of a feature
   */
  public static void rowsAndParameters(
      ExampleBlock block,
      int[] rows,
      int from,
      int to,
      int width,
      double[] weights,
      double[] gradient) {
    RowStorage storage = block.rows();
    int[] offsets = storage.offsets;
    int[] columns = storage.columns;
    if (offsets == null || columns == null) {
      return;
    }
    rows(block, rows, from, to);
    long bits = 0;
    for (int i = from; i < to; i++) {
      int start = offsets[rows[i]];
      int end = start + Math.min(offsets[rows[i] + 1] - start, MAX_ENTRIES_PER_ROW);
      for (int e = start; e < end; e++) {
        int first = columns[e] * width;
        int last = first + width - 1;
        bits += bits(weights[first]) + bits(weights[last]);
        bits += bits(gradient[first]) + bits(gradient[last]);
      }
    }
    consume(bits);
  }

  /** Loads the labels, weights and entries of the rows {@code rows[from..to)}. */
  static void rows(ExampleBlock block, int[] rows, int from, int to) {
    RowStorage storage = block.rows();
    long bits = 0;
    for (int i = from; i < to; i++) {
      bits += storage.start(rows[i]) + bits(block.label(rows[i])) + bits(block.weight(rows[i]));
    }
    for (int i = from; i < to; i++) {
      bits += readEnds(storage, rows[i]);
    }
    consume(bits);
  }

  /** Loads the entries of row {@code rowOf[i]} of source {@code sourceOf[i]}, for one tile. */
  static void entries(List<ExampleBlock> sources, int[] sourceOf, int[] rowOf, int from) {
    long bits = 0;
    for (int i = from; i < Math.min(from + TILE_ROWS, rowOf.length); i++) {
      bits += readEnds(sources.get(sourceOf[i]).rows(), rowOf[i]);
    }
    consume(bits);
  }

  private static long readEnds(RowStorage storage, int row) {
    int[] offsets = storage.offsets;
    int[] columns = storage.columns;
    if (offsets == null || columns == null || offsets[row] == offsets[row + 1]) {
      return 0;
    }
    int first = offsets[row];
    return columns[first] + columns[offsets[row + 1] - 1] + bits(storage.values.get(first));
  }

  private static long bits(double value) {
    return Double.doubleToRawLongBits(value);
  }

  /** Keeps the reads that have produced these bits from being optimized away. */
  public static void consume(long bits) {
    if (bits == sentinel) {
      sentinel++;
    }
  }
}
