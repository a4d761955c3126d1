package dev.triptych.spark.data;

import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.HeapReservation;
import dev.triptych.spark.read.ReadFailure;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.NarrowDependency;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.Function;
import org.apache.spark.rdd.RDD;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/** The blocks of every worker, and the caches that they are read from. For the driver only. */
final class WorkerBlocks {
  /** With this many times the storage memory, attempts to cache in memory only churn the heap. */
  private static final double DISK_ONLY_ABOVE = 1.5;

  private static final long ALWAYS_FITS_BYTES = 32L << 20;

  /** The partitions that the layout groups. */
  final JavaRDD<ExampleBlock> parts;

  final BlockLayout layout;

  /** Partition i streams the blocks of worker i. */
  final JavaRDD<ExampleBlock> byWorker;

  /** The size of the cache that these blocks need; 0 if they are cheap to read as they are. */
  final long uncachedBytes;

  /** Null unless other fits have the same rows. Views do not inherit it. */
  PreparedCache.@Nullable Access preparedCopies;

  private final List<RDD<?>> storage;
  private WorkerBlocks byCore = this;
  private @Nullable JavaRDD<CompactBlock> columns;

  /** Groups {@code parts}, which is one of the cached RDDs in {@code storage} or a view of them. */
  WorkerBlocks(JavaRDD<ExampleBlock> parts, BlockLayout layout, List<RDD<?>> storage) {
    this(parts, layout, storage, 0);
  }

  private WorkerBlocks(
      JavaRDD<ExampleBlock> parts, BlockLayout layout, List<RDD<?>> storage, long uncachedBytes) {
    this.parts = parts;
    this.layout = layout;
    this.storage = storage;
    this.uncachedBytes = uncachedBytes;
    this.byWorker =
        new GroupedRdd<ExampleBlock, ExampleBlock>(
                parts, layout.groups(), GroupedRdd::inSequence, storage)
            .toJavaRDD();
  }

  /** Takes over an RDD with one block per worker. */
  static WorkerBlocks of(JavaRDD<ExampleBlock> blocks, long[] rowsPerWorker) {
    int count = blocks.getNumPartitions();
    BlockLayout.Kind kind =
        count == rowsPerWorker.length ? BlockLayout.Kind.CONSECUTIVE : BlockLayout.Kind.GATHERED;
    return new WorkerBlocks(
        blocks,
        new BlockLayout(
            kind, GroupedRdd.consecutive(count, 1), rowsPerWorker, TreeReduction.DEFAULT_DEPTH),
        List.of(blocks.rdd()));
  }

  SparkContext context() {
    return parts.context();
  }

  /** Returns the same blocks, whose {@link #release} leaves the cache in place. */
  WorkerBlocks borrowed() {
    return new WorkerBlocks(parts, layout, List.of());
  }

  /** Marks a view as too slow to compute in every pass. */
  WorkerBlocks needingCache(long numBytes) {
    return new WorkerBlocks(parts, layout, storage, numBytes);
  }

  /** Returns a view that transforms each block whenever it is read. */
  WorkerBlocks view(BlockTransform transform) {
    return view(
        (index, members) ->
            IteratorUtils.transformedIterator(members.get(0).iterator(), transform::apply),
        layout.rowsPerPartition());
  }

  /** Returns a view with other blocks in each partition, and these numbers of rows. */
  WorkerBlocks view(GroupedRdd.Reader<ExampleBlock, ExampleBlock> reader, long[] rows) {
    return new WorkerBlocks(eachPartition(parts, reader), layout.withRows(rows), storage);
  }

  private static <T, U> JavaRDD<U> eachPartition(
      JavaRDD<T> source, GroupedRdd.Reader<T, U> reader) {
    return new GroupedRdd<>(
            source, GroupedRdd.consecutive(source.getNumPartitions(), 1), reader, List.of())
        .toJavaRDD();
  }

  /** Returns the same blocks with one worker for each equal run of consecutive workers. */
  WorkerBlocks ofReplicas(int count) {
    int[][] all = layout.groups();
    int[][] groups =
        Arrays.stream(GroupedRdd.consecutive(all.length, all.length / count))
            .map(cores -> Arrays.stream(cores).flatMap(core -> Arrays.stream(all[core])).toArray())
            .toArray(int[][]::new);
    WorkerBlocks merged =
        new WorkerBlocks(
            parts,
            new BlockLayout(
                layout.kind(), groups, layout.rowsPerPartition(), layout.aggregationDepth()),
            List.of());
    merged.byCore = this;
    return merged;
  }

  /** Returns the blocks as they were before {@link #ofReplicas}. */
  WorkerBlocks byCore() {
    return byCore;
  }

  /** Returns the features of each worker with their frequencies, which the first use caches. */
  synchronized JavaRDD<CompactBlock> columns(int numFeatures) {
    if (columns == null) {
      columns =
          FeatureCounts.columns(
              byWorker, numFeatures, Arrays.stream(layout.rowsPerPartition()).sum());
    }
    return columns.persist(StorageLevel.MEMORY_AND_DISK());
  }

  /** Returns the RDD whose cached partitions these blocks are, or are a view of. */
  RDD<?> cachedRdd() {
    RDD<?> rdd = parts.rdd();
    while (!rdd.getStorageLevel().isValid()
        && rdd.dependencies().size() == 1
        && rdd.dependencies().head() instanceof NarrowDependency<?> view
        && view.rdd().getNumPartitions() == rdd.getNumPartitions()) {
      rdd = view.rdd();
    }
    return rdd;
  }

  /** Returns a copy that is cached on first use and released independently of this one. */
  WorkerBlocks copy(long estimatedBytes) {
    boolean isFarTooLarge =
        estimatedBytes > ALWAYS_FITS_BYTES
            && (double) estimatedBytes > DISK_ONLY_ABOVE * storageCapacity();
    JavaRDD<ExampleBlock> cached =
        WorkerBlocks.<ExampleBlock, ExampleBlock>eachPartition(parts, GroupedRdd::inSequence)
            .setName("training set")
            .persist(isFarTooLarge ? StorageLevel.DISK_ONLY() : StorageLevel.MEMORY_AND_DISK());
    return new WorkerBlocks(cached, layout, List.of(cached.rdd()));
  }

  /** Returns a filled {@link #copy}; a Spark job. */
  WorkerBlocks filledCopy(long estimatedBytes) {
    WorkerBlocks copy = copy(estimatedBytes);
    Caching.orRelease(copy::release, copy.byWorker::count);
    return copy;
  }

  /** Caches this view in place of its storage. A small one is not worth a job, so both are kept. */
  WorkerBlocks replaceStorage(long estimatedBytes) {
    if (estimatedBytes <= ALWAYS_FITS_BYTES) {
      WorkerBlocks copy = copy(estimatedBytes);
      return new WorkerBlocks(copy.parts, layout, ListUtils.union(storage, copy.storage));
    }
    WorkerBlocks copy = filledCopy(estimatedBytes);
    release();
    return copy;
  }

  private double storageCapacity() {
    return CollectionConverters.asJava(SparkEnv.get().blockManager().master().getMemoryStatus())
        .entrySet()
        .stream()
        .filter(each -> context().isLocal() || !each.getKey().isDriver())
        .mapToDouble(each -> ((Long) each.getValue()._1()).doubleValue())
        .sum();
  }

  /** Unpersists the caches that these blocks own. */
  synchronized void release() {
    if (!context().isStopped()) {
      byWorker.unpersist(false);
      if (columns != null) {
        columns.unpersist(false);
      }
    }
  }

  /** Returns one element per worker. The elements cannot leave their tasks. */
  JavaRDD<WorkerRows> workers() {
    BlockLayout shape = layout;
    GroupedRdd.Reader<ExampleBlock, WorkerRows> reader =
        (worker, members) ->
            shape.kind() == BlockLayout.Kind.GATHERED
                ? IteratorUtils.transformedIterator(members.get(0).iterator(), WorkerRows::of)
                : List.of(
                        new WorkerRows(
                            members,
                            shape.rowsOf(worker),
                            shape.kind() == BlockLayout.Kind.INTERLEAVED))
                    .iterator();
    return new GroupedRdd<>(parts, shape.groups(), reader, List.of()).toJavaRDD();
  }

  /** Summarizes each worker's blocks in one pass, and merges the results in order; a Spark job. */
  <T> T summarize(
      Function<Iterator<ExampleBlock>, T> summarizer,
      TreeReduction.Merge<T> merge,
      long bytesEach) {
    return summarizeWorkers(rows -> summarizer.call(rows.iterator()), merge, bytesEach);
  }

  /** The same for a summary that reads the rows more than once. */
  <T> T summarizeWorkers(
      Function<WorkerRows, T> summarizer, TreeReduction.Merge<T> merge, long bytesEach) {
    JavaRDD<T> summaries = summaries(summarizer, merge, bytesEach);
    return ReadFailure.unwrapped(
        () -> TreeReduction.reduce(summaries, merge, bytesEach, layout.aggregationDepth()));
  }

  /** Returns one summary per partition; runs no job. */
  <T> JavaRDD<T> summaries(
      Function<WorkerRows, T> summarizer, TreeReduction.Merge<T> merge, long bytesEach) {
    return eachPartition(
        workers(),
        (group, members) -> {
          try (HeapReservation unused = new HeapReservation(2 * bytesEach)) {
            T total = null;
            for (WorkerRows rows : members.get(0)) { // Several in a simulation.
              total =
                  total == null ? summarizer.call(rows) : merge.apply(total, summarizer.call(rows));
            }
            return List.of(Objects.requireNonNull(total)).iterator();
          }
        });
  }
}
