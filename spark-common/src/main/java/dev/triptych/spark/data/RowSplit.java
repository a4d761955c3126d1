package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;
import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.api.java.JavaRDD;

/**
 * Holds out random rows of every partition. The number from each is known without a job, and a
 * recomputed partition holds out the same rows.
 *
 * @param rows of each partition
 * @param heldOut how many of them
 */
@SuppressWarnings("ArrayRecordComponent")
record RowSplit(long[] rows, long[] heldOut, long seed, boolean compresses)
    implements Serializable {
  /** Holds out about {@code count} rows, but leaves each partition at least one. */
  static RowSplit of(BlockLayout layout, long count, long seed) {
    long[] rows = layout.rowsPerPartition();
    double share = (double) count / (double) Arrays.stream(rows).sum();
    long[] heldOut = new long[rows.length];
    long before = 0;
    for (int p = 0; p < rows.length; p++) {
      long wanted =
          Math.round(share * (double) (before + rows[p])) - Math.round(share * (double) before);
      if (layout.kind() == BlockLayout.Kind.INTERLEAVED) {
        wanted = Math.round(share * (double) rows[p]); // A worker's blocks must keep even sizes.
      }
      heldOut[p] = Math.max(0, Math.min(rows[p] - 1, wanted));
      before += rows[p];
    }
    return new RowSplit(rows, heldOut, seed, rows.length > layout.groups().length);
  }

  /** Returns a view of the rows that remain. */
  WorkerBlocks training(WorkerBlocks all) {
    long[] remaining = new long[rows.length];
    Arrays.setAll(remaining, p -> rows[p] - heldOut[p]);
    return part(all, false).withRowsPerPartition(remaining);
  }

  JavaRDD<ExampleBlock> validation(WorkerBlocks all) {
    return part(all, true).toJavaRDD();
  }

  private WorkerBlocks part(WorkerBlocks all, boolean isHeldOut) {
    return all.withParts(
        (p, members) -> {
          IndexPermutation order =
              new IndexPermutation(Math.max(1, rows[p]), IndexPermutation.mix(seed) + p);
          long[] next = {0};
          return IteratorUtils.transformedIterator(
              members.get(0).iterator(),
              block -> {
                long first = next[0];
                next[0] += block.numRows();
                return pick(
                    block,
                    IntStream.range(0, block.numRows())
                        .filter(r -> (order.apply(first + r) < heldOut[p]) == isHeldOut)
                        .toArray());
              });
        });
  }

  private ExampleBlock pick(ExampleBlock block, int[] kept) {
    return compresses
        ? ExampleBlock.gatherEncoded(
                block.numFeatures(), List.of(block), new int[kept.length], kept, block.isDense())
            .compressed()
        : block.pick(kept);
  }
}
