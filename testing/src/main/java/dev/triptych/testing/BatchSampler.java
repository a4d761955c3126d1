package dev.triptych.testing;

import dev.triptych.core.data.BatchStream;
import dev.triptych.core.data.BlockSource;
import dev.triptych.core.data.ExampleBlock;

/** The mini-batches of a worker with one block as row numbers, for serial reference algorithms. */
public final class BatchSampler {
  private final BatchStream batches;
  private int[] rows = {};
  private int from;

  /** Takes the arguments of {@link BatchStream}. */
  public BatchSampler(int numRows, int batchSize, long seed, int worker) {
    ExampleBlock block = ExampleBlock.dense(0, new double[numRows], new double[0]);
    batches = new BatchStream(BlockSource.of(block), batchSize, seed, worker);
  }

  public int batchSize() {
    return (int) batches.batchSize();
  }

  /** Returns where a step's mini-batch starts in {@link #rows}. */
  public int seek(long step) {
    batches.forEach(
        step,
        (block, order, start, end) -> {
          rows = order;
          from = start;
        });
    return from;
  }

  /** Returns the order of the rows at the latest {@link #seek}. */
  public int[] rows() {
    return rows;
  }
}
