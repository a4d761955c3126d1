package dev.triptych.core.data;

import java.nio.IntBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Makes the {@link SparseBatch}es of one worker, without sorting: a bitmap over the features holds
 * what a batch touches, read out in ascending order; a feature's compact column is its rank, the
 * number of set bits below it. A second bitmap says which words of the first are not empty, so that
 * a batch costs its entries plus d/4096 steps, whatever d is. Takes d/8 bytes for the bits and d/16
 * for the ranks, whatever the number of batches.
 *
 * <p>Not thread-safe: keeps its scratch from batch to batch.
 */
public final class SparseBatcher {
  private final ExampleBlock block;
  private final long[] touched;
  private final long[] touchedWords;
  // by word of "touched": how many bits are set in all words before it
  private final int[] rankOfWord;

  /** For the rows of one block. */
  public SparseBatcher(ExampleBlock block) {
    this.block = block;
    int numWords = (block.numFeatures() >>> 6) + 1;
    touched = new long[numWords];
    touchedWords = new long[(numWords >>> 6) + 1];
    rankOfWord = new int[numWords];
  }

  /** Rows {@code selected[from..to)}. */
  public SparseBatch batch(int[] selected, int from, int to) {
    return batch(List.of(block), new int[to - from], Arrays.copyOfRange(selected, from, to));
  }

  /** The rows of consecutive mini-batches, from any blocks with the same number of features. */
  public SparseBatch batch(BatchStream batches, long firstStep, int count) {
    return batch(
        Math.toIntExact(count * batches.batchSize()),
        consumer -> batches.forEach(firstStep, count, consumer));
  }

  /** The same for this many rows, which {@code selection} passes to its argument. */
  public SparseBatch batch(int numRows, Consumer<BatchStream.RowsConsumer> selection) {
    List<ExampleBlock> sources = new ArrayList<>(2);
    int[] sourceOf = new int[numRows];
    IntBuffer rowOf = IntBuffer.allocate(sourceOf.length);
    selection.accept(
        (source, rows, from, to) -> {
          Arrays.fill(sourceOf, rowOf.position(), rowOf.position() + to - from, sources.size());
          rowOf.put(rows, from, to - from);
          sources.add(source);
        });
    return batch(sources, sourceOf, rowOf.array());
  }

  private SparseBatch batch(List<ExampleBlock> sources, int[] sourceOf, int[] rowOf) {
    ExampleBlock copy =
        ExampleBlock.gatherEncoded(block.numFeatures(), sources, sourceOf, rowOf, false);
    RowStorage rows = copy.rows();
    int[] columns = Objects.requireNonNull(rows.columns);
    mark(columns);
    int[] keys = takeKeys(columns.length);
    toRanks(columns);
    int[] occurrences = count(columns, keys.length);
    clear(keys);
    return new SparseBatch(
        keys,
        occurrences,
        copy.withRows(
            new RowStorage(rows.numRows, keys.length, rows.offsets, columns, rows.values)));
  }

  // Ranking and counting are faster in separate loops.
  private void toRanks(int[] columns) {
    for (int e = 0; e < columns.length; e++) {
      int column = columns[e];
      int word = column >>> 6;
      columns[e] = rankOfWord[word] + Long.bitCount(touched[word] & ((1L << column) - 1));
    }
  }

  private static int[] count(int[] ranks, int numKeys) {
    int[] counts = new int[numKeys];
    for (int rank : ranks) {
      counts[rank]++;
    }
    return counts;
  }

  private void mark(int[] columns) {
    for (int column : columns) {
      touched[column >>> 6] |= 1L << column;
    }
    if (columns.length < touched.length) {
      for (int column : columns) {
        touchedWords[column >>> 12] |= 1L << (column >>> 6);
      }
    } else {
      for (int word = 0; word < touched.length; word++) {
        touchedWords[word >>> 6] |= 1L << word;
      }
    }
  }

  /** Reads the touched features out in ascending order and ranks their words. */
  private int[] takeKeys(int mostKeys) {
    int[] keys = new int[Math.min(mostKeys, block.numFeatures())];
    int numKeys = 0;
    for (int group = 0; group < touchedWords.length; group++) {
      for (long words = touchedWords[group]; words != 0; words &= words - 1) {
        int word = (group << 6) + Long.numberOfTrailingZeros(words);
        rankOfWord[word] = numKeys;
        for (long bits = touched[word]; bits != 0; bits &= bits - 1) {
          keys[numKeys++] = (word << 6) + Long.numberOfTrailingZeros(bits);
        }
      }
      touchedWords[group] = 0;
    }
    return Arrays.copyOf(keys, numKeys);
  }

  private void clear(int[] keys) {
    for (int key : keys) {
      touched[key >>> 6] = 0;
    }
  }

  /**
   * A mini-batch in compact coordinates: a worker pulls K weights, computes a gradient of length K
   * and pushes it, whatever d is. {@link SparseBatcher} makes them.
   *
   * @param keys the touched features, ascending
   * @param occurrences how many of the batch's rows store feature {@code keys[k]}
   * @param rows the batch's rows, column k standing for feature {@code keys[k]}
   * @see dev.triptych.core.model.Objective#sparseGradient for the unbiased share of the regularizer
   */
  @SuppressWarnings("ArrayRecordComponent")
  public record SparseBatch(int[] keys, int[] occurrences, ExampleBlock rows) {}
}
