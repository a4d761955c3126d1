package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.plan.ExecutorSpeeds;
import dev.triptych.core.training.Decision;
import dev.triptych.spark.cluster.ReadingTimes;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.Placement;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.Function;
import org.apache.spark.rdd.DeterministicLevel;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;

/**
 * The input, read once and cached as small blocks in its own partitions. Every front end ends here,
 * and {@link EncodedRows} assigns the rows to workers. Internal.
 */
public final class PackedRows implements AutoCloseable {
  final String name;
  final JavaRDD<InputBlock> cached;
  final InputIndex index;
  final ExecutorSpeeds speeds;
  final int aggregationDepth;

  /** What fits on these rows have prepared, for each other. */
  final PreparedCache copies;

  final boolean ownsCache;
  private final @Nullable RowSummary summary;

  private interface Scan {
    InputIndex of(JavaRDD<InputBlock> blocks);
  }

  private PackedRows(
      String name,
      JavaRDD<InputBlock> blocks,
      Scan scan,
      @Nullable RowSummary summary,
      int aggregationDepth) {
    this.name = name;
    this.cached = blocks.setName("input rows").persist(StorageLevel.MEMORY_AND_DISK());
    ReadingTimes times = new ReadingTimes(blocks.context());
    JavaRDD<InputBlock> timed =
        times.timed(blocks, block -> block.rows.numStored() + block.rows.numRows());
    this.index = Caching.fill(blocks.rdd(), () -> scan.of(timed));
    this.speeds = times.speeds();
    this.summary = summary;
    this.aggregationDepth = aggregationDepth;
    this.copies = new PreparedCache();
    this.ownsCache = true;
  }

  private PackedRows(PackedRows owner) {
    this.name = owner.name;
    this.cached = owner.cached;
    this.index = owner.index;
    this.speeds = owner.speeds;
    this.summary = owner.summary;
    this.aggregationDepth = owner.aggregationDepth;
    this.copies = owner.copies;
    this.ownsCache = false;
  }

  /** Reads, validates and caches the input; a Spark job. */
  static PackedRows read(Input input, boolean byLabel) {
    return new PackedRows(
        input.name(),
        input.blocks(),
        blocks -> InputIndex.of(input, blocks, byLabel),
        null,
        TreeReduction.DEFAULT_DEPTH);
  }

  /** Reads and caches blocks without validation, and adds them to any summary; a Spark job. */
  static PackedRows read(
      JavaRDD<InputBlock> blocks, @Nullable RowSummary summary, int aggregationDepth) {
    return new PackedRows(
        "data", blocks, timed -> InputIndex.scan(timed, false, summary), summary, aggregationDepth);
  }

  /**
   * Reads, caches and {@linkplain #summary summarizes} a table of labels, weights and vectors in
   * one Spark job. Rows of weight 0 are left out. A fourth column of finite numbers becomes a last
   * feature.
   *
   * @param largestClass infinite if the labels are numbers
   * @param balancesLoad see {@link InputTasks#of}
   */
  public static PackedRows ofVectors(
      Dataset<Row> table, double largestClass, int aggregationDepth, boolean balancesLoad) {
    JavaRDD<InputBlock> blocks = VectorRows.blocks(table, largestClass, balancesLoad);
    return read(
        blocks,
        RowSummary.ofInput(Double.isFinite(largestClass), blocks.getNumPartitions()),
        aggregationDepth);
  }

  /** Returns the same rows for one of several fits, which leaves the cache in place. */
  public PackedRows borrowed() {
    return new PackedRows(this);
  }

  /** Returns these rows and some more, in a cache that replaces this one; a Spark job. */
  public PackedRows plus(JavaRDD<ExampleBlock> more) {
    try {
      return read(cached.union(Input.of(more).blocks()), null, aggregationDepth);
    } finally {
      close();
    }
  }

  /** Returns true if reading stopped at an invalid row. */
  public boolean hasInvalidRow() {
    return index.ordered().stream().anyMatch(split -> split.error != null);
  }

  /** Returns what {@link #ofVectors} has seen. */
  public RowSummary summary() {
    return Objects.requireNonNull(summary);
  }

  /** Returns the plan's line about the reading tasks, if they balance the load. */
  public List<Decision> readingLines() {
    return InputTasks.lines(cached);
  }

  /** Returns the size of the cache. */
  public long numBytes() {
    return index.numBytes();
  }

  /** Summarizes all rows in a Spark job. The summarizer must exhaust its blocks. */
  public <T> T summarize(
      Function<Iterator<ExampleBlock>, T> summarizer,
      TreeReduction.Merge<T> merge,
      long bytesEach) {
    return byCore().summarize(summarizer, merge, bytesEach);
  }

  /** Finds the features that some row stores; a Spark job. */
  public RoaringBitmap storedFeatures(int numFeatures) {
    return FeatureSums.stored(byCore(), numFeatures);
  }

  /** Computes the statistics of all features; a Spark job. */
  public FeatureStatistics statistics(int numFeatures) {
    return FeatureSums.statistics(byCore(), numFeatures);
  }

  /** Computes the statistics of the features that occur; a Spark job. */
  public OccurringFeatures occurring() {
    int numFeatures = summary().numFeatures();
    if (!summary().hasOnlyOnes()) {
      return OccurringFeatures.of(byCore(), numFeatures, index.numEntries());
    }
    FeatureHistogram found = FeatureSums.histogram(byCore(), numFeatures, index.numEntries());
    return new OccurringFeatures(
        found.features(), FeatureStatistics.ofOnes(index.numRows(), found.counts()));
  }

  /**
   * Returns the blocks in their partitions. Sums over them do not depend on the order of the rows.
   */
  public JavaRDD<ExampleBlock> blocks() {
    List<RowChecksum> checksums = index.checksums();
    // Behind a shuffle, the last bits of an aggregate depend on the order of its rows.
    RowChecksum.Match match =
        cached.rdd().outputDeterministicLevel().equals(DeterministicLevel.UNORDERED())
            ? RowChecksum.Match.COUNT
            : RowChecksum.Match.CONTENT;
    return GroupedRdd.mapPartitions(cached, (p, blocks) -> checksums.get(p).verify(blocks, match));
  }

  /** Groups the partitions so that all cores are busy, now that reading has attracted executors. */
  WorkerBlocks byCore() {
    return grouped((int) Math.min(index.numRows(), cached.context().defaultParallelism()));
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
        storage());
  }

  /** Returns the caches that rows computed from these may release. */
  List<RDD<?>> storage() {
    return ownsCache ? List.of(cached.rdd()) : List.of();
  }

  @Override
  public void close() {
    if (ownsCache) {
      copies.close();
      if (cached.getStorageLevel().isValid()) {
        cached.unpersist(false);
      }
    }
  }
}
