package dev.triptych.spark.data;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.Placement;
import dev.triptych.spark.rdd.TreeReduction;
import dev.triptych.spark.read.ReadFailure;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.rdd.DeterministicLevel;
import org.apache.spark.storage.StorageLevel;

/**
 * The input, read once and cached as small blocks in its own partitions. Every loader goes from
 * here to {@link TrainingData}, either {@linkplain #inPlace in place} or through a {@link
 * WorkerShuffle}.
 */
public final class PackedRows implements AutoCloseable {
  /** A partition with more than this many times a worker's even share would leave cores idle. */
  private static final double MAX_SHARE = 1.5;

  private static final double DENSE_ABOVE = 0.5;

  final InputIndex index;
  private final JavaRDD<InputBlock> cached;
  private final int aggregationDepth;

  private final boolean ownsCache;

  private PackedRows(
      JavaRDD<InputBlock> cached, InputIndex index, int aggregationDepth, boolean ownsCache) {
    this.ownsCache = ownsCache;
    this.cached = cached;
    this.index = index;
    this.aggregationDepth = aggregationDepth;
  }

  /** Reads, validates and caches the input; a Spark job. */
  static PackedRows read(Input input, boolean byLabel) {
    return read(
        input.blocks(),
        blocks -> InputIndex.of(input, blocks, byLabel),
        TreeReduction.DEFAULT_DEPTH);
  }

  static PackedRows read(
      JavaRDD<InputBlock> blocks,
      java.util.function.Function<JavaRDD<InputBlock>, InputIndex> scan,
      int aggregationDepth) {
    blocks.setName("input rows").persist(StorageLevel.MEMORY_AND_DISK());
    InputIndex index = Caching.fill(blocks.rdd(), () -> scan.apply(blocks));
    return new PackedRows(blocks, index, aggregationDepth, true);
  }

  /** Returns the same rows for one of several fits, which leaves the cache in place. */
  public PackedRows borrowed() {
    return new PackedRows(cached, index, aggregationDepth, false);
  }

  /** Returns true if reading stopped at an invalid row. */
  public boolean hasInvalidRow() {
    return index.ordered().stream().anyMatch(split -> split.error != null);
  }

  /**
   * Returns the number of workers that keeps all cores busy, now that reading has attracted
   * executors.
   */
  public int parallelism() {
    return (int) Math.min(index.numRows(), cached.context().defaultParallelism());
  }

  public int numPartitions() {
    return cached.getNumPartitions();
  }

  /** Returns true if the partitions are small enough to occupy this many workers. */
  public boolean canOccupy(int numWorkers) {
    return Arrays.stream(index.rowsPerPartition())
        .allMatch(
            rows ->
                (double) rows <= Math.max(1, MAX_SHARE * (double) index.numRows() / numWorkers));
  }

  /** Returns true if each of this many workers would have several blocks. */
  public boolean isLarge(int numWorkers) {
    return WorkerShuffle.blocksPerWorker(index.numRows(), index.numEntries(), numWorkers) > 1;
  }

  /** Returns true if more than half of all values are stored, once a transform has added some. */
  public boolean isDense(int numFeatures, long addedEntries) {
    return (double) (index.numEntries() + addedEntries)
        > DENSE_ABOVE * (double) index.numRows() * numFeatures;
  }

  /** Counts the rows that store each feature; a Spark job. */
  public FeatureHistogram histogram(int numFeatures) {
    return FeatureSums.histogram(grouped(parallelism()), numFeatures, index.numEntries());
  }

  /** Computes the statistics of the transformed features; a Spark job. */
  public FeatureStatistics statistics(BlockTransform transform, int numFeatures) {
    return FeatureSums.statistics(grouped(parallelism()).view(transform), numFeatures);
  }

  /**
   * Returns the blocks in their partitions. Sums over them do not depend on the order of the rows.
   */
  JavaRDD<ExampleBlock> blocks() {
    List<RowChecksum> checksums = index.checksums();
    // Otherwise Spark guarantees the same rows, though an aggregate's last bits may differ.
    RowChecksum.Match match =
        cached.rdd().outputDeterministicLevel().equals(DeterministicLevel.INDETERMINATE())
            ? RowChecksum.Match.CONTENT
            : RowChecksum.Match.COUNT;
    return new GroupedRdd<InputBlock, ExampleBlock>(
            cached,
            GroupedRdd.consecutive(numPartitions(), 1),
            (p, members) -> checksums.get(p).verify(members.get(0).iterator(), match),
            List.of())
        .toJavaRDD();
  }

  /** Groups the partitions of each executor into at most {@code maxWorkers} workers in all. */
  WorkerBlocks grouped(int maxWorkers) {
    long[] rows = index.rowsPerPartition();
    int[][] groups =
        Placement.groups(
            Placement.locations(cached), rows, Math.min(maxWorkers, rows.length), Long.MAX_VALUE);
    return new WorkerBlocks(
        blocks(),
        new BlockLayout(BlockLayout.Kind.IN_PLACE, groups, rows, aggregationDepth),
        ownsCache ? List.of(cached.rdd()) : List.of());
  }

  /** Returns true if this many workers in place would read partitions from other executors. */
  public boolean spansMoreExecutorsThan(int numWorkers) {
    return Placement.locations(cached).stream().distinct().count() > numWorkers;
  }

  /** Returns a view for full passes, which takes over the cache. Runs no job. */
  public TrainingData inPlace(
      int maxWorkers, BlockTransform transform, FeatureStatistics transformed) {
    WorkerBlocks blocks = grouped(maxWorkers).view(transform);
    return TrainingData.of(
            blocks.toJavaRDD(),
            transformed.numFeatures(),
            blocks.layout.rowsPerWorker(),
            index.numEntries(),
            transformed.meanSquaredNorm())
        .withStatistics(transformed);
  }

  /** Shuffles the transformed rows to the workers, caches them there and releases this cache. */
  public TrainingData shuffled(
      LoadOptions options, BlockTransform transform, int numFeatures, boolean dense) {
    require(
        index.numRows() >= options.numWorkers(),
        "data: expected at least one example per worker, got %s examples for %s workers",
        index.numRows(),
        options.numWorkers());
    long numBytes = dense ? Double.BYTES * index.numRows() * numFeatures : index.numBytes();
    WorkerBlocks blocks =
        WorkerShuffle.of(index, options, numFeatures, dense)
            .apply(cached, index, options, transform, aggregationDepth);
    try {
      return ReadFailure.unwrapped(() -> TrainingData.measured(blocks.copy(numBytes), numFeatures));
    } finally {
      close();
    }
  }

  @Override
  public void close() {
    if (ownsCache && cached.getStorageLevel().isValid()) {
      cached.unpersist(false);
    }
  }
}
