package dev.triptych.spark.data;

import java.io.Serializable;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Which cached partitions belong to which worker.
 *
 * @param groups partition numbers by worker
 * @param aggregationDepth levels in which the workers' results are merged
 */
@SuppressWarnings("ArrayRecordComponent")
record BlockLayout(Kind kind, int[][] groups, long[] rowsPerPartition, int aggregationDepth)
    implements Serializable {
  enum Kind {
    /** The input's own partitions, each with any number of blocks. */
    IN_PLACE,
    /** One block per partition, with consecutive rows of its worker. */
    CONSECUTIVE,
    /** One block per partition; row i of a worker with K blocks is in block i mod K. */
    INTERLEAVED,
    /**
     * For simulations: every block is a worker, and a group is one partition with several of them.
     */
    GATHERED
  }

  long[] rowsOf(int worker) {
    return Arrays.stream(groups[worker]).mapToLong(p -> rowsPerPartition[p]).toArray();
  }

  long[] rowsPerWorker() {
    return kind == Kind.GATHERED
        ? rowsPerPartition
        : IntStream.range(0, groups.length)
            .mapToLong(w -> Arrays.stream(rowsOf(w)).sum())
            .toArray();
  }

  BlockLayout withRows(long[] rows) {
    return new BlockLayout(kind, groups, rows, aggregationDepth);
  }
}
