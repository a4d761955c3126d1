package dev.triptych.core.data;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.stream.IntStream;

/**
 * Assigns features to workers so that each gets about the same number of non-zeros. Features are
 * hashed into buckets, so the table is small for any model, and frequent neighbors are separated.
 * Immutable.
 */
public final class ColumnAssignment implements Serializable {
  private static final long serialVersionUID = 1L;

  /** A prime, so that features with a regular stride still use all buckets. */
  private static final int MAX_BUCKETS = 65_521;

  private final int[] workerOfBucket;
  private final long[] loads;

  /** Gives each bucket, largest first, to the least loaded worker (Graham 1969). */
  public ColumnAssignment(long[] bucketSizes, int numWorkers) {
    long[] assigned = new long[numWorkers];
    PriorityQueue<Integer> workers =
        new PriorityQueue<>(
            Comparator.<Integer>comparingLong(worker -> assigned[worker]).thenComparingInt(w -> w));
    IntStream.range(0, numWorkers).forEach(workers::add);
    Integer[] buckets = new Integer[bucketSizes.length];
    Arrays.setAll(buckets, bucket -> bucket);
    Arrays.sort(buckets, Comparator.comparingLong(bucket -> -bucketSizes[bucket]));
    workerOfBucket = new int[buckets.length];
    loads = assigned;
    for (int bucket : buckets) {
      int worker = workers.remove();
      workerOfBucket[bucket] = worker;
      assigned[worker] += bucketSizes[bucket];
      workers.add(worker);
    }
  }

  public static int numBuckets(int numFeatures) {
    return Math.max(1, Math.min(numFeatures, MAX_BUCKETS));
  }

  /** Counts the stored values of each bucket. Counts of different blocks add up. */
  public static long[] bucketSizes(Iterator<ExampleBlock> blocks, int numFeatures) {
    long[] sizes = new long[numBuckets(numFeatures)];
    while (blocks.hasNext()) {
      ExampleBlock block = blocks.next();
      for (int row = 0; row < block.numRows(); row++) {
        for (int k = 0, length = block.rowLength(row); k < length; k++) {
          sizes[block.columnAt(row, k) % MAX_BUCKETS]++;
        }
      }
    }
    return sizes;
  }

  public int workerOf(int feature) {
    return workerOfBucket[feature % MAX_BUCKETS];
  }

  /** Returns the number of stored values in a worker's columns. */
  public long load(int worker) {
    return loads[worker];
  }

  /** Returns a sparse block for each worker, with all rows but only the worker's columns. */
  public List<ExampleBlock> split(ExampleBlock block) {
    RowStorage rows = block.rows();
    int[][] offsets = new int[loads.length][rows.numRows + 1];
    int[] sizes = new int[loads.length];
    for (int row = 0; row < rows.numRows; row++) {
      for (int k = 0; k < rows.length(row); k++) {
        sizes[workerOf(rows.column(row, k))]++;
      }
      for (int worker = 0; worker < sizes.length; worker++) {
        offsets[worker][row + 1] = sizes[worker];
      }
    }
    int[][] columns = Arrays.stream(sizes).mapToObj(int[]::new).toArray(int[][]::new);
    double[][] values = Arrays.stream(sizes).mapToObj(double[]::new).toArray(double[][]::new);
    int[] filled = new int[loads.length];
    for (int row = 0; row < rows.numRows; row++) {
      for (int k = 0; k < rows.length(row); k++) {
        int worker = workerOf(rows.column(row, k));
        columns[worker][filled[worker]] = rows.column(row, k);
        values[worker][filled[worker]++] = rows.values.get(rows.start(row) + k);
      }
    }
    List<ExampleBlock> parts = new ArrayList<>();
    for (int w = 0; w < sizes.length; w++) {
      StoredValues stored = StoredValues.compress(values[w], sizes[w]);
      parts.add(
          block.withRows(
              new RowStorage(rows.numRows, rows.numFeatures, offsets[w], columns[w], stored)));
    }
    return parts;
  }
}
