package dev.triptych.spark.data;

import static dev.triptych.core.Arguments.check;
import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.data.ColumnAssignment;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureIndex;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.Shared;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.HashPartitioner;
import org.apache.spark.SparkContext;
import org.apache.spark.api.java.JavaPairRDD;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.storage.StorageLevel;
import scala.Tuple2;

/**
 * A cached copy of training data for model parallelism. Every worker has all rows, but only its own
 * columns, renumbered to the features that occur.
 *
 * <p>Block b of a worker concatenates block b of every worker of the original data, so the
 * mini-batches of data-parallel training can be drawn from it.
 */
public final class ColumnPartitions implements AutoCloseable {
  /** Label, weight and offset, in the pieces of a block and in their concatenation. */
  private static final double BYTES_PER_ROW = 48;

  private final WorkerBlocks blocks;
  private final JavaRDD<int[]> features;
  private final long[][] rowsPerBlock;
  private final int maxFeatures;
  private final double seconds;

  /**
   * What to partition.
   *
   * @param data loaded for mini-batches
   * @param inColumnOrder whether blocks get a copy in column order, for full passes of a linear
   *     model
   */
  public record Request(TrainingData data, boolean inColumnOrder) {}

  /** Shuffles and caches the columns; two Spark jobs. */
  public ColumnPartitions(Request request) {
    TrainingData data = request.data();
    check(!data.isInPlace(), "columns need a row order that recomputation cannot change");
    long begin = System.nanoTime();
    int numWorkers = data.numWorkers();
    int numFeatures = data.numFeatures();
    BlockLayout rows = data.rows.layout;
    rowsPerBlock = IntStream.range(0, numWorkers).mapToObj(rows::rowsOf).toArray(long[][]::new);
    int numBlocks = rowsPerBlock[0].length;
    long[] rowsPerPartition = new long[numWorkers * numBlocks];
    Arrays.setAll(
        rowsPerPartition, p -> Arrays.stream(rowsPerBlock).mapToLong(n -> n[p % numBlocks]).sum());
    requireRoom(data, rowsPerPartition[0]);

    int[][] groups = GroupedRdd.consecutive(rowsPerPartition.length, numBlocks);
    JavaRDD<ExampleBlock> shuffled = shuffle(data, rowsPerBlock);
    features =
        GroupedRdd.concat(shuffled, groups)
            .mapPartitions(
                own -> List.of(FeatureHistogram.of(own, numFeatures).features()).iterator())
            .setName("features of columns")
            .persist(StorageLevel.MEMORY_AND_DISK());
    int[][] owners = new int[rowsPerPartition.length][];
    Arrays.setAll(owners, p -> new int[] {p / numBlocks});
    JavaRDD<ExampleBlock> renumbered =
        shuffled.zipPartitions(GroupedRdd.concat(features, owners), ColumnPartitions::renumber);
    BlockLayout layout =
        new BlockLayout(
            BlockLayout.Kind.CONSECUTIVE, groups, rowsPerPartition, rows.aggregationDepth());
    blocks =
        new WorkerBlocks(
                request.inColumnOrder()
                    ? renumbered.map(ExampleBlock::withColumnOrder)
                    : renumbered,
                layout,
                List.of())
            .copy(Double.BYTES * (data.numStored() + numWorkers * data.numRows()));
    JavaRDD<Integer> widths = blocks.byWorker.map(ExampleBlock::numFeatures);
    maxFeatures = Caching.orRelease(this::close, () -> widths.reduce(Math::max));
    seconds = (double) (System.nanoTime() - begin) / 1e9;
  }

  private static void requireRoom(TrainingData data, long rowsInBlock) {
    SparkContext spark = data.blocks().context();
    double heap =
        spark.isLocal() ? Runtime.getRuntime().maxMemory() : spark.executorMemory() * 0x1p20;
    require(
        BYTES_PER_ROW * (double) rowsInBlock < heap / 2,
        "%s model: every worker holds all %d rows, and a block of %d exceeds its heap; use fewer workers or data parallelism",
        Setting.PARALLELISM,
        data.numRows(),
        rowsInBlock);
  }

  private static JavaRDD<ExampleBlock> shuffle(TrainingData data, long[][] rowsPerBlock) {
    int numBlocks = rowsPerBlock[0].length;
    int numFeatures = data.numFeatures();
    long[] sizes =
        data.summarize(
            own -> ColumnAssignment.bucketSizes(own, numFeatures),
            (sum, more) -> {
              Arrays.setAll(sum, bucket -> sum[bucket] + more[bucket]);
              return sum;
            },
            (long) Long.BYTES * ColumnAssignment.numBuckets(numFeatures));
    Shared<ColumnAssignment> columns =
        new Shared<>(
            data.blocks().context(), new ColumnAssignment(sizes, data.numWorkers()), sizes.length);
    JavaRDD<Tuple2<Integer, Tuple2<Integer, ExampleBlock>>> pieces =
        data.blocks()
            .mapPartitionsWithIndex(
                (source, own) ->
                    GroupedRdd.flatMap(
                        IntStream.range(0, numBlocks).iterator(),
                        b -> {
                          ExampleBlock block = own.next();
                          check(
                              block.numRows() == rowsPerBlock[source][b],
                              "expected one block in each partition of worker %s",
                              source);
                          return address(columns.get().split(block), source, b, numBlocks);
                        }),
                true);
    // The hash of an Integer is its value, so partition p receives the pieces with key p.
    return JavaPairRDD.fromJavaRDD(pieces)
        .partitionBy(new HashPartitioner(data.numWorkers() * numBlocks))
        .values()
        .mapPartitions(ColumnPartitions::concatenate);
  }

  private static Iterator<Tuple2<Integer, Tuple2<Integer, ExampleBlock>>> address(
      List<ExampleBlock> parts, int source, int block, int numBlocks) {
    return IntStream.range(0, parts.size())
        .mapToObj(w -> new Tuple2<>(w * numBlocks + block, new Tuple2<>(source, parts.get(w))))
        .iterator();
  }

  private static Iterator<ExampleBlock> concatenate(
      Iterator<Tuple2<Integer, ExampleBlock>> pieces) {
    Map<Integer, ExampleBlock> bySource = new TreeMap<>();
    pieces.forEachRemaining(piece -> bySource.put(piece._1(), piece._2()));
    return List.of(ExampleBlock.concatEncoded(List.copyOf(bySource.values()))).iterator();
  }

  private static Iterator<ExampleBlock> renumber(
      Iterator<ExampleBlock> block, Iterator<int[]> own) {
    // Exhausting the iterator releases Spark's lock on the cached features.
    return List.of(new FeatureIndex(IteratorUtils.toList(own).get(0)).renumber(block.next()))
        .iterator();
  }

  /** Returns one element per worker. Column k of its rows is its k-th feature. */
  public JavaRDD<WorkerRows> workers() {
    return blocks.workers();
  }

  /** Returns the features of each worker, ascending. */
  public JavaRDD<int[]> features() {
    return features;
  }

  /** Returns the sizes of the original blocks, by worker and block. */
  public long[][] rowsPerBlock() {
    return rowsPerBlock;
  }

  /** Returns the largest number of features on one worker. */
  public int maxFeatures() {
    return maxFeatures;
  }

  /** Returns how long partitioning took. */
  public double seconds() {
    return seconds;
  }

  @Override
  public void close() {
    blocks.release();
    features.unpersist(false);
  }
}
