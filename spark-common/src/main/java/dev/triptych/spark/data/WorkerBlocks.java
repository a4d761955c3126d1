package dev.triptych.spark.data;

import dev.triptych.core.conditioning.RowSplitting;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.HeapReservation;
import java.io.Reader;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.NarrowDependency;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.Function;
import org.apache.spark.rdd.RDD;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The RDD behind {@link TrainingData#blocks}: partition i streams the cached blocks of worker i.
 */
final class WorkerBlocks extends GroupedRdd<ExampleBlock, ExampleBlock> {
  private static final long serialVersionUID = 1L;

  /** With this many times the storage memory, attempts to cache in memory only churn the heap. */
  private static final double DISK_ONLY_ABOVE = 1.5;

  private static final long ALWAYS_FITS_BYTES = 32L << 20;

  final transient BlockLayout layout;
  final transient JavaRDD<ExampleBlock> parts;
  private final transient List<RDD<?>> storage;
  private transient @Nullable WorkerBlocks byCore;

  /** Null unless other fits have the same rows. Views do not inherit it. */
  transient PreparedCache.@Nullable Access preparedCopies;

  /** Groups {@code parts}, which is one of the cached RDDs in {@code storage} or a view of them. */
  WorkerBlocks(JavaRDD<ExampleBlock> parts, BlockLayout layout, List<RDD<?>> storage) {
    super(parts, layout.groups(), GroupedRdd::inSequence, storage);
    this.layout = layout;
    this.parts = parts;
    this.storage = storage;
  }

  /** Also accepts any RDD with one block per worker. */
  static WorkerBlocks of(JavaRDD<ExampleBlock> blocks, long[] rowsPerWorker) {
    if (blocks.rdd() instanceof WorkerBlocks own) {
      return own;
    }
    int count = blocks.getNumPartitions();
    BlockLayout.Kind kind =
        count == rowsPerWorker.length ? BlockLayout.Kind.CONSECUTIVE : BlockLayout.Kind.GATHERED;
    return new WorkerBlocks(
        blocks,
        new BlockLayout(kind, consecutive(count, 1), rowsPerWorker, TreeReduction.DEFAULT_DEPTH),
        List.of(blocks.rdd()));
  }

  /** Returns the same blocks, whose {@link #unpersist} leaves the cache in place. */
  WorkerBlocks borrowed() {
    return new WorkerBlocks(parts, layout, List.of());
  }

  /** Returns a view that transforms each block whenever it is read. */
  WorkerBlocks view(BlockTransform transform) {
    return withParts(
        (index, members) ->
            IteratorUtils.transformedIterator(members.get(0).iterator(), transform::apply));
  }

  /** Returns a view with other blocks for the rows of each partition. */
  WorkerBlocks withParts(Reader<ExampleBlock, ExampleBlock> reader) {
    return new WorkerBlocks(
        new GroupedRdd<>(parts, consecutive(parts.getNumPartitions(), 1), reader, List.of())
            .toJavaRDD(),
        layout,
        storage);
  }

  /** Returns the same blocks with one worker for each equal run of consecutive workers. */
  WorkerBlocks ofReplicas(int count) {
    int[][] all = layout.groups();
    int[][] groups =
        Arrays.stream(consecutive(all.length, all.length / count))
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
    return byCore == null ? this : byCore;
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

  /** Describes a view that has left out some rows. */
  WorkerBlocks withRowsPerPartition(long[] rows) {
    return new WorkerBlocks(
        parts,
        new BlockLayout(layout.kind(), layout.groups(), rows, layout.aggregationDepth()),
        storage);
  }

  /** Returns a view after {@link RowSplitting}. */
  WorkerBlocks withHeavyRowsSplit() {
    return new WorkerBlocks(
        view(RowSplitting::split).parts, layout.withRowsTimes(RowSplitting.GROWTH), storage);
  }

  /** Returns a copy that is cached on first use and released independently of this one. */
  WorkerBlocks copy(long estimatedBytes) {
    return copy(estimatedBytes, List.of());
  }

  private WorkerBlocks copy(long estimatedBytes, List<RDD<?>> inherited) {
    boolean isFarTooLarge =
        estimatedBytes > ALWAYS_FITS_BYTES
            && (double) estimatedBytes > DISK_ONLY_ABOVE * storageCapacity();
    JavaRDD<ExampleBlock> cached =
        concat(parts, consecutive(parts.getNumPartitions(), 1))
            .setName("training set")
            .persist(isFarTooLarge ? StorageLevel.DISK_ONLY() : StorageLevel.MEMORY_AND_DISK());
    return new WorkerBlocks(
        cached,
        layout,
        Stream.concat(inherited.stream(), Stream.<RDD<?>>of(cached.rdd())).toList());
  }

  /** Caches this view in place of its storage. A small one is not worth a job, so both are kept. */
  WorkerBlocks replaceStorage(long estimatedBytes) {
    if (estimatedBytes <= ALWAYS_FITS_BYTES) {
      return copy(estimatedBytes, storage);
    }
    WorkerBlocks copy = copy(estimatedBytes);
    Caching.fill(copy, copy::count);
    unpersist(false);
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

  /** Returns one element per worker. The elements cannot leave their tasks. */
  JavaRDD<WorkerRows> workers() {
    BlockLayout shape = layout;
    Reader<ExampleBlock, WorkerRows> reader =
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

  /** Summarizes each worker's blocks and merges the results in order; a Spark job. */
  <T> T summarize(BlockSummarizer<T> summarizer, TreeReduction.Merge<T> merge, long bytesEach) {
    return summarizeWorkers(rows -> summarizer.summarize(rows.iterator()), merge, bytesEach);
  }

  /** The same for a summary that reads the rows more than once. */
  <T> T summarizeWorkers(
      Function<WorkerRows, T> summarizer, TreeReduction.Merge<T> merge, long bytesEach) {
    return TreeReduction.reduce(
        summaries(summarizer, merge, bytesEach), merge, bytesEach, layout.aggregationDepth());
  }

  /** Returns one summary per partition; runs no job. */
  <T> JavaRDD<T> summaries(
      Function<WorkerRows, T> summarizer, TreeReduction.Merge<T> merge, long bytesEach) {
    JavaRDD<WorkerRows> workers = workers();
    Reader<WorkerRows, T> reader =
        (group, members) -> {
          try (HeapReservation unused = new HeapReservation(2 * bytesEach)) {
            T total = null;
            for (WorkerRows rows : members.get(0)) { // Several in a simulation.
              total =
                  total == null ? summarizer.call(rows) : merge.apply(total, summarizer.call(rows));
            }
            return List.of(Objects.requireNonNull(total)).iterator();
          }
        };
    return new GroupedRdd<>(workers, consecutive(workers.getNumPartitions(), 1), reader, List.of())
        .toJavaRDD();
  }
}
