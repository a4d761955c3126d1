package dev.triptych.core.data;

/**
 * Stores sentences as rows, so that they are cached, shuffled and batched like any others. The
 * column of a token is its position, and its value is its word's number plus 1. Labels are 0.
 */
public final class TokenRows {
  /** The columns of every block. Longer sentences must be cut. */
  public static final int MAX_LENGTH = 10_000;

  private TokenRows() {}

  /** Makes a block whose row r has the words {@code tokens[offsets[r]..offsets[r + 1])}. */
  public static ExampleBlock of(int[] tokens, int[] offsets) {
    int numRows = offsets.length - 1;
    int[] positions = new int[offsets[numRows]];
    double[] values = new double[positions.length];
    for (int row = 0; row < numRows; row++) {
      for (int at = offsets[row]; at < offsets[row + 1]; at++) {
        positions[at] = at - offsets[row];
        values[at] = tokens[at] + 1;
      }
    }
    return ExampleBlock.sparse(MAX_LENGTH, new double[numRows], offsets, positions, values);
  }

  /** Returns the words of a row. */
  public static int[] words(ExampleBlock block, int row) {
    int[] words = new int[block.rowLength(row)];
    for (int k = 0; k < words.length; k++) {
      words[k] = (int) block.valueAt(row, k) - 1;
    }
    return words;
  }
}
