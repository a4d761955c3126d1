package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.spark.data.InputBlock.Summary;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;

/**
 * Gives the rows of an input partition their numbers in the whole input. A recomputed partition
 * must get the same numbers, or a shuffle would duplicate some rows and drop others.
 */
interface RowNumbers {
  /** Returns the number of the partition's next row. */
  long next(ExampleBlock block, int row);

  /** Numbers rows as they arrive; for input whose order is repeatable. */
  static RowNumbers inReadOrder(List<Summary> splits) {
    return new RowNumbers() {
      private int split = -1;
      private long left;
      private long[] nextByLabel = {};

      @Override
      public long next(ExampleBlock block, int row) {
        while (left == 0) {
          split++;
          left = splits.get(split).numRows;
          nextByLabel = splits.get(split).labelStarts.clone();
        }
        left--;
        return nextByLabel[splits.get(split).indexOf(block.label(row))]++;
      }
    };
  }

  /**
   * Numbers rows by the rank of their hash; for input behind a shuffle, which arrives in any order.
   * Reads the blocks once, and keeps 12 bytes per row of the partition.
   */
  static RowNumbers inHashOrder(Summary partition, Iterator<ExampleBlock> blocks) {
    long[][] hashes =
        Arrays.stream(partition.labelCounts)
            .mapToObj(count -> new long[Math.toIntExact(count)])
            .toArray(long[][]::new);
    int[] filled = new int[hashes.length];
    blocks.forEachRemaining(
        block -> {
          for (int r = 0; r < block.numRows(); r++) {
            int label = partition.indexOf(block.label(r));
            RowChecksum.requireUnchanged(filled[label] < hashes[label].length);
            hashes[label][filled[label]++] = partition.identity.sortKey(block, r) | 1;
          }
        });
    Arrays.stream(hashes).forEach(Arrays::sort);
    int[][] duplicates = Arrays.stream(filled).mapToObj(int[]::new).toArray(int[][]::new);
    return (block, row) -> {
      int label = partition.indexOf(block.label(row));
      // Stored hashes are odd, so the even number below is inserted before the first duplicate.
      int rank =
          -Arrays.binarySearch(hashes[label], partition.identity.sortKey(block, row) & ~1L) - 1;
      RowChecksum.requireUnchanged(rank < filled[label]);
      return partition.labelStarts[label] + rank + duplicates[label][rank]++;
    };
  }
}
