package dev.triptych.spark.data;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.data.OccurringFeatures;
import dev.triptych.core.plan.Layout;
import dev.triptych.core.plan.Planner;
import dev.triptych.core.plan.ReplicaCosts.TouchedFeatures;
import dev.triptych.core.plan.Replicas;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Resources;
import dev.triptych.spark.cluster.LinkProbe;
import dev.triptych.spark.cluster.TaskSlots;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.Placement;
import dev.triptych.spark.read.ReadFailure;
import java.nio.LongBuffer;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.Function2;
import org.apache.spark.rdd.DeterministicLevel;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;

/**
 * The input, read once and cached as small blocks in its own partitions. Every loader goes from
 * here to {@link TrainingData}, either in place or through a {@link WorkerShuffle}.
 */
public final class PackedRows implements AutoCloseable {
  private static final double DENSE_ABOVE = 0.5;

  final InputIndex index;
  private final JavaRDD<InputBlock> cached;
  private final int aggregationDepth;

  private final boolean ownsCache;
  private final PreparedCache copies;
  private final PreparedCache.Lease lease;

  private PackedRows(
      JavaRDD<InputBlock> cached,
      InputIndex index,
      int aggregationDepth,
      @Nullable PackedRows owner) {
    this.ownsCache = owner == null;
    this.copies = owner == null ? new PreparedCache() : owner.copies;
    this.lease = copies.new Lease();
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
    return new PackedRows(blocks, index, aggregationDepth, null);
  }

  /** Returns the same rows for one of several fits, which leaves the cache in place. */
  public PackedRows borrowed() {
    return new PackedRows(cached, index, aggregationDepth, this);
  }

  /** Returns these rows and some more, in a cache that replaces this one; a Spark job. */
  public PackedRows plus(JavaRDD<ExampleBlock> more) {
    try {
      return read(
          cached.union(Input.of(more).blocks()),
          all -> InputIndex.scan(all, false, IteratorUtils::size, count -> {}),
          aggregationDepth);
    } finally {
      close();
    }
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

  /** Returns the size of the cache. */
  public long numBytes() {
    return index.numBytes();
  }

  /** Asks the planner how to assign these rows to workers. */
  public Layout layout(
      Request request,
      int numFeatures,
      int weightsPerFeature,
      boolean needsExactShares,
      int numSlots) {
    Layout.Input input =
        new Layout.Input(
            index.rowsPerPartition(),
            numFeatures,
            index.numEntries(),
            weightsPerFeature,
            needsExactShares,
            index.numBytes(),
            TouchedFeatures.UNKNOWN);
    Resources resources = TaskSlots.resources(cached.context(), numSlots);
    Replicas replicas = Planner.layout(request, input, resources).replicas();
    if (replicas != null && replicas.dependOnNetwork()) {
      resources = LinkProbe.measured(cached.context(), resources);
      if (replicas.costs().sendsTouchedOnly()) {
        input = input.with(FeatureSamples.count(this, numFeatures));
      }
    }
    return withCache(Planner.layout(request, input, resources), input, resources);
  }

  /** Tells the layout how much of Spark's storage memory these rows take. */
  Layout withCache(Layout layout, Layout.Input input, Resources resources) {
    long storageBytes = cached.context().env().memoryManager().maxOnHeapStorageMemory();
    return layout.withCachedInput(
        input, resources, (double) index.numBytes() / (double) storageBytes);
  }

  /** Returns true if more than half of all values are stored, once a transform has added some. */
  public boolean isDense(int numFeatures, long addedEntries) {
    return (double) (index.numEntries() + addedEntries)
        > DENSE_ABOVE * (double) index.numRows() * numFeatures;
  }

  /** Summarizes all rows; a Spark job with at most one task per core. */
  public <T> T summarize(
      BlockSummarizer<T> summarizer, TreeReduction.Merge<T> merge, long bytesEach) {
    return grouped(parallelism()).summarize(summarizer, merge, bytesEach);
  }

  /** Counts the rows that store each feature; a Spark job. */
  public FeatureHistogram histogram(int numFeatures) {
    return FeatureSums.histogram(grouped(parallelism()), numFeatures, index.numEntries());
  }

  /** Finds the features that some row stores; a Spark job. */
  public RoaringBitmap storedFeatures(int numFeatures) {
    return ReadFailure.unwrapped(() -> FeatureSums.stored(grouped(parallelism()), numFeatures));
  }

  /** Computes the statistics of all features; a Spark job. */
  public FeatureStatistics statistics(int numFeatures) {
    return FeatureSums.statistics(grouped(parallelism()), numFeatures);
  }

  /** Computes the statistics of the features that occur; a Spark job. */
  public OccurringFeatures occurring(int numFeatures) {
    return ReadFailure.unwrapped(
        () -> OccurringStatistics.of(grouped(parallelism()), numFeatures, index.numEntries()));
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
    return new GroupedRdd<InputBlock, ExampleBlock>(
            cached,
            GroupedRdd.consecutive(numPartitions(), 1),
            (p, members) -> checksums.get(p).verify(members.get(0).iterator(), match),
            List.of())
        .toJavaRDD();
  }

  /** Maps each partition together with the numbers of its rows in the input. */
  <T> JavaRDD<T> mapNumbered(Function2<Iterator<ExampleBlock>, RowNumbers, Iterator<T>> function) {
    return index.mapNumbered(cached, function);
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
  private boolean spansMoreExecutorsThan(int numWorkers) {
    return Placement.locations(cached).stream().distinct().count() > numWorkers;
  }

  /** The workers' transformed blocks, and the size of the cache that they need, if any. */
  record Assignment(WorkerBlocks blocks, long uncachedBytes) {}

  /**
   * Assigns the rows to workers without running a job. The result takes over this cache.
   *
   * @param isCostly whether the transform is too slow to repeat in every pass
   */
  Assignment assign(
      Layout layout,
      LoadOptions options,
      BlockTransform transform,
      int numFeatures,
      boolean dense,
      boolean isCostly) {
    int numWorkers = layout.workers().value();
    if (layout.inPlace().value()) {
      return new Assignment(
          grouped(numWorkers).view(transform),
          isCostly || spansMoreExecutorsThan(numWorkers) ? index.numBytes() : 0);
    }
    require(
        index.numRows() >= numWorkers,
        "data: expected at least one example per worker, got %s examples for %s workers",
        index.numRows(),
        numWorkers);
    WorkerBlocks blocks =
        WorkerShuffle.of(index, options, numFeatures, dense)
            .apply(cached, index, options, transform, aggregationDepth, layout);
    return new Assignment(
        new WorkerBlocks(
            blocks.parts, blocks.layout, ownsCache ? List.of(cached.rdd()) : List.of()),
        dense ? Double.BYTES * index.numRows() * numFeatures : index.numBytes());
  }

  /**
   * Returns the rows of an estimator, whose profile is known, for the planner to prepare. Runs no
   * job. Borrowers share what they prepare, so equal options and statistics must imply an equal
   * transform.
   *
   * @param isCostly whether the transform is too slow to repeat in every pass
   * @param profile whose statistics may cover none of the features
   */
  public SummarizedData assigned(
      Layout layout,
      LoadOptions options,
      BlockTransform transform,
      boolean isCostly,
      DataProfile profile,
      int numFeatures) {
    FeatureStatistics features = Objects.requireNonNull(profile.features());
    Assignment assignment =
        assign(layout, options, transform, numFeatures, isDense(numFeatures, 0), isCostly);
    WorkerBlocks blocks = assignment.blocks;
    Replicas replicas = layout.replicas();
    // Concurrent fits spread their replicas over the executors, and each needs its rows there.
    if (!ownsCache && (replicas == null || replicas.areOnEveryExecutor())) {
      blocks.preparedCopies =
          lease.forRows(
              List.of(
                  options,
                  layout.inPlace().value(),
                  layout.numTrainers(),
                  LongBuffer.wrap(blocks.layout.rowsPerWorker()),
                  numFeatures,
                  features));
    }
    TrainingData data =
        TrainingData.of(
            blocks.toJavaRDD(),
            numFeatures,
            blocks.layout.rowsPerWorker(),
            index.numEntries(),
            features.meanSquaredNorm());
    return SummarizedData.of(
        data.withStatistics(features), layout, profile, null, assignment.uncachedBytes);
  }

  @Override
  public void close() {
    lease.close();
    if (ownsCache) {
      copies.close();
    }
    if (ownsCache && cached.getStorageLevel().isValid()) {
      cached.unpersist(false);
    }
  }
}
