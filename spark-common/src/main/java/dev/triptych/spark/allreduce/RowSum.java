package dev.triptych.spark.allreduce;

import java.util.Arrays;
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
    int numPacked = 0;
    for (int row : rows) {
      int length = Math.min(width, values.length - row * width);
      System.arraycopy(values, row * width, values, numPacked, length);
      numPacked += length;
    }
    ring.sumRounded(values, numPacked);
    unpack(values, rows, width);
    return 2L
        * (ring.numNodes() - 1)
        * ((long) Double.BYTES * counts.length + (long) Float.BYTES * numPacked);
  }

  /** Moves consecutive rows back to their places, with zeros between them. */
  private static void unpack(double[] values, int[] rows, int width) {
    int end = values.length;
    for (int k = rows.length - 1; k >= 0; k--) {
      int start = rows[k] * width;
      int length = Math.min(width, end - start);
      System.arraycopy(values, k * width, values, start, length);
      Arrays.fill(values, start + length, end, 0);
      end = start;
    }
    Arrays.fill(values, 0, end, 0);
  }

  /** Returns the sizes of the two all-reduces that yield this sum, in doubles. */
  public static int[] sizes(int numNodes, double[] sum, int width) {
    int numRows = (sum.length + width - 1) / width;
    int lanes = EXACT_BITS / bitsPerCount(numNodes);
    long numSent =
        IntStream.range(0, numRows)
            .filter(row -> !isZero(sum, row * width, width))
            .mapToLong(row -> Math.min(width, sum.length - row * width))
            .sum();
    return new int[] {(numRows + lanes - 1) / lanes, Math.toIntExact((numSent + 1) / 2)};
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
