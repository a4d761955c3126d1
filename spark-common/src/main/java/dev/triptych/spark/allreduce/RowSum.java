package dev.triptych.spark.allreduce;

import java.util.stream.IntStream;

/**
 * An all-reduce in float32 of only the rows that are non-zero at some node. A first all-reduce
 * counts the nodes that have each row, in a few bits of a double, so the message turns dense as
 * rows fill.
 */
public final class RowSum {
  private static final int EXACT_BITS = 53;

  private RowSum() {}

  /**
   * Replaces the values by their sum, with the same bits at every node.
   *
   * @param width of a row; the last one may be shorter
   * @return the bytes that all nodes together have sent
   */
  public static long sum(RingAllReduce ring, double[] values, int width)
      throws InterruptedException {
    if (ring.numNodes() == 1) {
      return 0;
    }
    int numRows = (values.length + width - 1) / width;
    int bits = bitsPerCount(ring.numNodes());
    int lanes = EXACT_BITS / bits;
    double[] counts = new double[(numRows + lanes - 1) / lanes];
    for (int row = 0; row < numRows; row++) {
      counts[row / lanes] +=
          isZero(values, row * width, width) ? 0 : (double) (1L << (row % lanes * bits));
    }
    ring.sum(counts);
    int[] rows =
        IntStream.range(0, numRows)
            .filter(
                row ->
                    (((long) counts[row / lanes] >> (row % lanes * bits)) & ((1L << bits) - 1))
                        != 0)
            .toArray();
    double[] packed = new double[rows.length * width];
    for (int k = 0; k < rows.length; k++) {
      System.arraycopy(
          values,
          rows[k] * width,
          packed,
          k * width,
          Math.min(width, values.length - rows[k] * width));
    }
    ring.sumRounded(packed);
    for (int k = 0; k < rows.length; k++) {
      System.arraycopy(
          packed,
          k * width,
          values,
          rows[k] * width,
          Math.min(width, values.length - rows[k] * width));
    }
    return 2L
        * (ring.numNodes() - 1)
        * ((long) Double.BYTES * counts.length + (long) Float.BYTES * packed.length);
  }

  /** Returns the sizes of the two all-reduces that yield this sum, in doubles. */
  public static int[] sizes(int numNodes, double[] sum, int width) {
    int numRows = (sum.length + width - 1) / width;
    int lanes = EXACT_BITS / bitsPerCount(numNodes);
    long numSent =
        IntStream.range(0, numRows).filter(row -> !isZero(sum, row * width, width)).count();
    return new int[] {(numRows + lanes - 1) / lanes, Math.toIntExact((numSent * width + 1) / 2)};
  }

  private static int bitsPerCount(int numNodes) {
    return Integer.SIZE - Integer.numberOfLeadingZeros(numNodes);
  }

  private static boolean isZero(double[] values, int from, int width) {
    for (int j = from; j < Math.min(values.length, from + width); j++) {
      if (values[j] != 0) {
        return false;
      }
    }
    return true;
  }
}
