package dev.triptych.core.data;

import static dev.triptych.core.Arguments.check;

import java.nio.IntBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * The mini-batches of a worker, with one block in memory at a time. Every epoch shuffles the order
 * of the blocks and then the rows of each block (Xu et al., CorgiPile, SIGMOD 2022). A mini-batch
 * may span blocks, and depends only on seed, worker and step. Not thread-safe.
 */
public final class BatchStream {
  private static final int MIN_SORTED_ROWS = 256;
  private static final int[] NO_ROWS = {};
  private static final ExampleBlock NONE = ExampleBlock.empty(0);

  private final BlockSource source;
  private final long numRows;
  private final long batchSize;
  private final long batchesPerEpoch;
  private final long seed;
  private final int worker;
  private final int[] blockOrder;
  private final int[][] shuffledAhead;
  private long epoch = -1;

  // The window: a block whose shuffled rows are the positions start..end of the epoch.
  private int loaded = -1;
  private ExampleBlock block = NONE;
  private int[] rows = {};
  private long start;
  private long end;

  /** Receives the rows {@code rows[from..to)} of a block. Nobody may change the array. */
  public interface RowsConsumer {
    void accept(ExampleBlock block, int[] rows, int from, int to);
  }

  /** A {@code batchSize} of 0, or of at least the worker's rows, means all rows in stored order. */
  public BatchStream(BlockSource source, int batchSize, long seed, int worker) {
    this.source = source;
    this.numRows = source.numRows();
    check(numRows >= 1, "worker %s has no examples", worker);
    this.batchSize = batchSize <= 0 ? numRows : Math.min(batchSize, numRows);
    this.batchesPerEpoch = numRows / this.batchSize;
    this.seed = seed;
    this.worker = worker;
    this.blockOrder = new int[source.rowsPerBlock().length];
    this.shuffledAhead = new int[blockOrder.length][];
  }

  public long batchSize() {
    return batchSize;
  }

  /** Returns the rows of a mini-batch divided by the rows of the worker. */
  public double shareOfEpoch() {
    return (double) batchSize / (double) numRows;
  }

  /** Returns a seed for random draws on the rows of a mini-batch. */
  public long seedOf(long step) {
    return IndexPermutation.mix(IndexPermutation.mix(IndexPermutation.mix(seed) + worker) + step);
  }

  /** Passes the rows of a mini-batch to the consumer, in one call for each block that it spans. */
  public void forEach(long step, RowsConsumer consumer) {
    if (batchSize == numRows) {
      source.forEach(each -> consumer.accept(each, identity(each.numRows()), 0, each.numRows()));
      return;
    }
    long position = seek(step);
    for (long last = position + batchSize; position < last; position = end) {
      moveTo(position);
      int from = (int) (position - start);
      int to = (int) (Math.min(last, end) - start);
      consumer.accept(block, rows, from, to);
    }
  }

  /** Returns the row of a mini-batch of one, for a worker with a single block. */
  public int row(long step) {
    long position = seek(step);
    moveTo(position);
    return rows[(int) (position - start)];
  }

  /** Passes on consecutive mini-batches, as if they were one. */
  public void forEach(long firstStep, int count, RowsConsumer consumer) {
    if (count == 1 || blockOrder.length > 1 || batchSize == numRows) {
      for (int k = 0; k < count; k++) {
        forEach(firstStep + k, consumer);
      }
      return;
    }
    IntBuffer joined = IntBuffer.allocate(Math.toIntExact(count * batchSize));
    for (int k = 0; k < count; k++) {
      forEach(firstStep + k, (same, selected, from, to) -> joined.put(selected, from, to - from));
    }
    consumer.accept(block, joined.array(), 0, joined.capacity());
  }

  /**
   * Returns independent jobs that shuffle the next blocks, if this step is about to need one of
   * them. Running them is optional and changes no mini-batch, but they must end before the next
   * call.
   */
  public List<Runnable> shuffleAhead(long step, int numBlocks) {
    if (batchSize == numRows) {
      return List.of();
    }
    long position = seek(step);
    long[] sizes = source.rowsPerBlock();
    List<Runnable> jobs = new ArrayList<>();
    long next = 0;
    for (int index : blockOrder) {
      long first = next;
      next += sizes[index];
      if (first >= position + batchSize && jobs.size() % numBlocks == 0) {
        break;
      }
      boolean isWindow = first == start && next == end;
      if (next > position && !isWindow && shuffledAhead[index].length == 0) {
        int size = (int) sizes[index];
        jobs.add(() -> shuffledAhead[index] = shuffled(index, first, size));
      }
    }
    return jobs;
  }

  /** Returns the order of a block's rows, which begin at this position of the epoch. */
  private int[] shuffled(int index, long first, int size) {
    int[] order = new int[size];
    shuffle(order, seed + IndexPermutation.mix(index), worker, epoch);
    boolean sorts = blockOrder.length > 1 && batchSize >= MIN_SORTED_ROWS;
    for (int from = 0, to; sorts && from < order.length; from = to) {
      to = (int) Math.min(order.length, from + batchSize - (first + from) % batchSize);
      if (to - from >= MIN_SORTED_ROWS) {
        sortRows(order, from, to);
      }
    }
    return order;
  }

  /** Order within a mini-batch does not matter, and ascending rows are prefetched from memory. */
  private static void sortRows(int[] rows, int from, int to) {
    BitSet selected = new BitSet(rows.length);
    for (int i = from; i < to; i++) {
      selected.set(rows[i]);
    }
    for (int i = from, row = -1; i < to; i++) {
      row = selected.nextSetBit(row + 1);
      rows[i] = row;
    }
  }

  private int[] identity(int length) {
    if (rows.length < length) {
      rows = IntStream.range(0, length).toArray();
    }
    return rows;
  }

  /** Enters the epoch of a step, and returns the step's position in it. */
  private long seek(long step) {
    long inEpoch = step - epoch * batchesPerEpoch;
    if (inEpoch < 0 || inEpoch >= batchesPerEpoch) {
      epoch = step / batchesPerEpoch;
      inEpoch = step % batchesPerEpoch;
      shuffle(blockOrder, ~seed, worker, epoch);
      end = 0;
      Arrays.fill(shuffledAhead, NO_ROWS);
    }
    return inEpoch * batchSize;
  }

  private void moveTo(long position) {
    if (position >= start && position < end) {
      return;
    }
    long[] sizes = source.rowsPerBlock();
    int k = 0;
    for (start = 0; start + sizes[blockOrder[k]] <= position; k++) {
      start += sizes[blockOrder[k]];
    }
    if (loaded != blockOrder[k]) {
      block = NONE; // Lets the old block be collected while the new one loads.
      block = source.block(blockOrder[k]);
      loaded = blockOrder[k];
      check(
          block.numRows() == sizes[loaded],
          "worker %s: expected %s rows in a block, got %s",
          worker,
          sizes[loaded],
          block.numRows());
    }
    end = start + block.numRows();
    int[] ready = shuffledAhead[loaded];
    shuffledAhead[loaded] = NO_ROWS;
    rows = ready.length > 0 ? ready : shuffled(loaded, start, block.numRows());
  }

  /** Fills the array with a permutation of its indices. */
  private static void shuffle(int[] permutation, long seed, int worker, long epoch) {
    SplittableRandom random =
        new SplittableRandom(seed * 0x9E3779B97F4A7C15L + worker * 0xC2B2AE3D27D4EB4FL + epoch);
    Arrays.setAll(permutation, i -> i);
    for (int i = permutation.length - 1; i > 0; i--) {
      int j = random.nextInt(i + 1);
      int swap = permutation[i];
      permutation[i] = permutation[j];
      permutation[j] = swap;
    }
  }
}
