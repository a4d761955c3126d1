package dev.triptych.core.conditioning;

import dev.triptych.core.data.ExampleBlock;
import java.util.Arrays;

/**
 * Splits heavy rows into lighter copies, so that uniform mini-batches sample by importance. The
 * weighted mean of any loss stays the same.
 */
public final class RowSplitting {
  /** The number of rows after splitting, per row before. */
  public static final int GROWTH = 2;

  private RowSplitting() {}

  /**
   * Returns every row once, and as many copies again in proportion to the weights. The mean weight
   * is unchanged, and no row weighs more than twice the mean.
   */
  public static ExampleBlock split(ExampleBlock block) {
    int numRows = block.numRows();
    double total = 0;
    for (int r = 0; r < numRows; r++) {
      total += block.weight(r);
    }
    int[] rows = new int[Math.multiplyExact(GROWTH, numRows)];
    double[] weights = new double[rows.length];
    double cumulative = 0;
    int from = 0;
    for (int r = 0; r < numRows; r++) {
      cumulative += block.weight(r);
      double share = total > 0 ? cumulative / total : (r + 1.0) / numRows;
      int to = r + 1 + (int) Math.round(share * (rows.length - numRows));
      Arrays.fill(rows, from, to, r);
      Arrays.fill(weights, from, to, GROWTH * block.weight(r) / (to - from));
      from = to;
    }
    return block.pick(rows).withWeights(weights);
  }
}
