package dev.triptych.spark.data;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.spark.rdd.GroupedRdd;
import java.lang.ref.SoftReference;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.commons.collections4.IterableUtils;
import org.apache.commons.collections4.IteratorUtils;
import org.jspecify.annotations.Nullable;

/** One worker's rows inside a Spark task, read from Spark's cache on demand. */
public final class WorkerRows implements BlockSource {
  private static final long MAX_RETAINED_BYTES = 32L << 20;
  private static final int BLOCKS_PER_REORDERING = 8;

  private final List<Iterable<ExampleBlock>> partitions;
  private final long[] rowsPerPartition;
  private final boolean isInterleaved;
  // All blocks of a small worker, so that a long-running task fetches and transforms them once.
  private SoftReference<List<ExampleBlock>> retained = new SoftReference<>(null);
  private @Nullable OpenStream open;

  private record OpenStream(int batchSize, long seed, int worker, BatchStream stream) {}

  WorkerRows(
      List<Iterable<ExampleBlock>> partitions, long[] rowsPerPartition, boolean isInterleaved) {
    this.partitions = partitions;
    this.rowsPerPartition = rowsPerPartition;
    this.isInterleaved = isInterleaved;
  }

  /** Wraps a block that is in memory. */
  public static WorkerRows of(ExampleBlock block) {
    return new WorkerRows(List.of(List.of(block)), new long[] {block.numRows()}, false);
  }

  @Override
  public long[] rowsPerBlock() {
    return rowsPerPartition;
  }

  @Override
  public ExampleBlock block(int index) {
    List<ExampleBlock> all = partitions.size() == 1 ? retained.get() : null;
    return ExampleBlock.concat(
        all != null ? all : IteratorUtils.toList(partitions.get(index).iterator()));
  }

  @Override
  public void forEach(Consumer<ExampleBlock> action) {
    List<ExampleBlock> all = retained.get();
    if (all != null) {
      all.forEach(action);
      return;
    }
    all = new ArrayList<>();
    long numBytes = 0;
    for (Iterable<ExampleBlock> partition : partitions) {
      for (ExampleBlock block : partition) {
        action.accept(block);
        all.add(block);
        numBytes += block.numBytes();
        if (numBytes > MAX_RETAINED_BYTES) {
          all.clear();
        }
      }
    }
    if (numBytes <= MAX_RETAINED_BYTES) {
      retained = new SoftReference<>(all);
    }
  }

  Iterator<ExampleBlock> iterator() {
    return GroupedRdd.inSequence(0, partitions);
  }

  /** Returns a view in which every block is transformed as it is loaded. */
  public WorkerRows map(UnaryOperator<ExampleBlock> transform) {
    return new WorkerRows(
        partitions.stream()
            .map(
                each ->
                    IterableUtils.<ExampleBlock, ExampleBlock>transformedIterable(
                        each, transform::apply))
            .toList(),
        rowsPerPartition,
        isInterleaved);
  }

  /** Returns the worker's mini-batches. Consecutive calls with equal arguments share a stream. */
  public BatchStream batches(int batchSize, long seed, int worker) {
    if (open == null || open.batchSize != batchSize || open.seed != seed || open.worker != worker) {
      open =
          new OpenStream(batchSize, seed, worker, new BatchStream(this, batchSize, seed, worker));
    }
    return open.stream;
  }

  /**
   * Streams the rows in the order in which they were assigned, which is independent of block size.
   */
  public void forEachInOrder(Consumer<ExampleBlock> action) {
    if (!isInterleaved) {
      forEach(action);
      return;
    }
    long count = BLOCKS_PER_REORDERING * rowsPerPartition[0];
    for (long first = 0; first < numRows(); first += count) {
      action.accept(pick(LongStream.range(first, Math.min(numRows(), first + count)).toArray()));
    }
  }

  /** Returns up to {@code maxRows} rows, evenly spaced in that order. The worker must have rows. */
  public ExampleBlock sample(int maxRows) {
    long numRows = numRows();
    long count = Math.min(maxRows, numRows);
    return pick(LongStream.range(0, count).map(i -> i * numRows / count).toArray());
  }

  /** Copies the rows with these ascending numbers in one pass. */
  private ExampleBlock pick(long[] wanted) {
    List<ExampleBlock> picked = new ArrayList<>();
    int[] sourceOf = new int[wanted.length];
    int[] rowOf = new int[wanted.length];
    long[] rowsBefore = {0};
    int stride = isInterleaved ? partitions.size() : 1;
    forEach(
        block -> {
          long first = isInterleaved ? picked.size() : rowsBefore[0];
          rowsBefore[0] += block.numRows();
          IntStream.Builder rows = IntStream.builder();
          int found = Arrays.binarySearch(wanted, first);
          for (int i = found < 0 ? -found - 1 : found, count = 0;
              i < wanted.length && (wanted[i] - first) / stride < block.numRows();
              i++) {
            if ((wanted[i] - first) % stride == 0) {
              rows.add((int) ((wanted[i] - first) / stride));
              sourceOf[i] = picked.size();
              rowOf[i] = count++;
            }
          }
          picked.add(block.pick(rows.build().toArray()));
        });
    return ExampleBlock.gather(
        picked.get(0).numFeatures(),
        picked,
        sourceOf,
        rowOf,
        picked.stream().allMatch(ExampleBlock::isDense));
  }
}
