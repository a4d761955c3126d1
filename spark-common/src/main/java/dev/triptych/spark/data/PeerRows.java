package dev.triptych.spark.data;

import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.stealing.WorkScheduler.Chunk;
import dev.triptych.spark.rdd.BlockCopies;
import java.io.Serializable;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.spark.Partition;
import org.apache.spark.TaskContext;
import org.apache.spark.TaskContext$;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.rdd.RDD;
import org.apache.spark.storage.RDDBlockId;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;

/** Gives a task the rows of every worker, not only of its own. Internal. */
public final class PeerRows implements Serializable {
  private static final long serialVersionUID = 1L;

  private final int[][] partitionsByWorker;
  private final long[][] rowsPerBlock;
  private final Source<WorkerRows> rows;
  private final @Nullable Source<CompactBlock> columns;
  private final RDD<?> cache;

  /** An RDD with one element per partition, and its partitions, which Spark does not ship. */
  @SuppressWarnings("ArrayRecordComponent")
  private record Source<T>(RDD<T> rdd, Partition[] partitions) implements Serializable {
    Source(JavaRDD<T> rdd) {
      this(rdd.rdd(), rdd.rdd().partitions());
    }

    T read(int worker, TaskContext task) {
      TaskContext$.MODULE$.setTaskContext(task);
      // Only an exhausted iterator releases a cached block's read lock.
      return BlockCopies.read(rdd, partitions[worker], task).toList().head();
    }
  }

  /** Call on the driver. With {@code isCompact}, it includes each worker's features. */
  public PeerRows(TrainingData data, boolean isCompact) {
    WorkerBlocks blocks = data.rows;
    partitionsByWorker = blocks.layout.groups();
    rowsPerBlock =
        IntStream.range(0, data.numWorkers())
            .mapToObj(blocks.layout::rowsOf)
            .toArray(long[][]::new);
    rows = new Source<>(blocks.workers());
    columns = isCompact ? new Source<>(data.workerColumns()) : null;
    cache = blocks.cachedRdd();
  }

  /** Returns the sizes of the blocks, by worker; not a copy. */
  public long[][] rowsPerBlock() {
    return rowsPerBlock;
  }

  /** Returns a worker's rows, which are loaded on demand. */
  public WorkerRows rows(int worker, TaskContext task) {
    return rows.read(worker, task);
  }

  /** Returns a worker's features, or null unless the rows are compact. */
  public @Nullable CompactBlock columns(int worker, TaskContext task) {
    return columns == null ? null : columns.read(worker, task);
  }

  /** Returns the cached blocks that a chunk is read from, with their storage levels. */
  public Map<RDDBlockId, StorageLevel> blocksOf(Chunk chunk) {
    Map<RDDBlockId, StorageLevel> blocks = new LinkedHashMap<>();
    if (columns != null) {
      blocks.put(new RDDBlockId(columns.rdd.id(), chunk.owner()), columns.rdd.getStorageLevel());
    }
    for (int block = chunk.firstBlock(); block < chunk.endBlock(); block++) {
      blocks.put(
          new RDDBlockId(cache.id(), partitionsByWorker[chunk.owner()][block]),
          cache.getStorageLevel());
    }
    blocks.values().removeIf(level -> !level.isValid());
    return blocks;
  }
}
