package dev.triptych.spark.data;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.Setting;
import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.core.data.FeatureHistogram;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Layout;
import dev.triptych.spark.cluster.TreeReduction;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;

/**
 * Persisted training data: partition i of {@link #blocks()} holds the examples of worker i, in
 * blocks that Spark can spill. After a shuffle, a worker with up to 2^21 values and 2^18 rows has
 * exactly one.
 *
 * @param blocks N partitions backed by a cache
 * @param numFeatures d
 * @param rowsPerWorker examples of each worker, length N
 * @param numStored stored entries in all blocks
 * @param meanSquaredNorm (1/n) Σ c_i ‖x_i‖², c_i being the examples' weights
 * @param compact the same blocks over the features that their worker stores, for sparse blocks
 * @param test examples held out for the test metric, persisted, or null
 * @param known statistics of the features where somebody has them already, or null
 */
public record TrainingData(
    JavaRDD<ExampleBlock> blocks,
    int numFeatures,
    long[] rowsPerWorker,
    long numStored,
    double meanSquaredNorm,
    JavaRDD<CompactBlock> compact,
    @Nullable JavaRDD<ExampleBlock> test,
    @Nullable FeatureStatistics known) {

  /** Typical bytes per stored value, for choosing a storage level. */
  static final int ROW_ORDER_BYTES = 8;

  private static final int COLUMN_ORDER_BYTES = 3;

  /** What is known without {@link #compact}, which follows from the blocks; no test set. */
  public static TrainingData of(
      JavaRDD<ExampleBlock> blocks,
      int numFeatures,
      long[] rowsPerWorker,
      long numStored,
      double meanSquaredNorm) {
    return new TrainingData(
        blocks,
        numFeatures,
        rowsPerWorker,
        numStored,
        meanSquaredNorm,
        FeatureCounts.compact(blocks, numFeatures, rowsPerWorker),
        null,
        null);
  }

  /** Adds up what must be known of the blocks; a Spark job, which fills their cache. */
  static TrainingData measured(WorkerBlocks blocks, int numFeatures) {
    Layout layout = Layout.given(blocks.layout.groups().length, false, "");
    return SummarizedData.fill(blocks, numFeatures, layout, DataSummary.Statistics.NONE).data();
  }

  WorkerBlocks grouped() {
    return WorkerBlocks.of(blocks, rowsPerWorker);
  }

  /**
   * Returns a view in which each replica is one worker. It has no {@link #compact} form of its own.
   */
  public TrainingData ofReplicas(int count) {
    WorkerBlocks merged = grouped().ofReplicas(count);
    return new TrainingData(
        merged.toJavaRDD(),
        numFeatures,
        merged.layout.rowsPerWorker(),
        numStored,
        meanSquaredNorm,
        compact,
        test,
        known);
  }

  /** Returns the blocks for a pass on all cores, also if the workers are replicas. */
  public JavaRDD<ExampleBlock> blocksByCore() {
    return blocks.rdd() instanceof WorkerBlocks own ? own.byCore().toJavaRDD() : blocks;
  }

  /** Returns each worker's rows, for use inside its task. */
  public JavaRDD<WorkerRows> workers() {
    return grouped().workers();
  }

  /**
   * Returns one block per worker for the features and frequencies of {@link #compact}; ignore its
   * rows.
   */
  public JavaRDD<CompactBlock> workerColumns() {
    return FeatureCounts.columnsOf(compact);
  }

  /** Returns true if the rows are in the input's own partitions, which suits only full passes. */
  public boolean isInPlace() {
    return grouped().layout.kind() == BlockLayout.Kind.IN_PLACE;
  }

  /** Returns true if a worker may have several blocks. */
  public boolean isStreamed() {
    return isInPlace() || grouped().layout.rowsPerPartition().length > numWorkers();
  }

  /** Returns the number of levels in which executors merge large results. */
  public int aggregationDepth() {
    return grouped().layout.aggregationDepth();
  }

  /** Summarizes each worker's blocks and merges the results in order; a Spark job. */
  public <T> T summarize(
      BlockSummarizer<T> summarizer, TreeReduction.Merge<T> merge, long bytesEach) {
    return grouped().summarize(summarizer, merge, bytesEach);
  }

  /** Collects up to so many evenly spaced rows of every worker that has any, as one block each. */
  public List<ExampleBlock> sample(int maxRowsPerWorker) {
    return workers()
        .filter(rows -> rows.numRows() > 0)
        .map(rows -> rows.sample(maxRowsPerWorker))
        .collect();
  }

  /** Collects all rows, as one block per worker. */
  public List<ExampleBlock> collectByWorker() {
    return isStreamed() ? sample(Integer.MAX_VALUE) : blocks.collect();
  }

  /** Returns a cached copy of the transformed training rows; a Spark job. */
  TrainingData copy(BlockTransform transform) {
    return measured(grouped().view(transform).copy(ROW_ORDER_BYTES * numStored), numFeatures);
  }

  /** Caches a view and releases the cache behind it. */
  public TrainingData materialized() {
    return withBlocks(grouped().replaceStorage(ROW_ORDER_BYTES * numStored));
  }

  /**
   * Replaces the cache by one in column order, for full passes of a linear model over sparse rows.
   */
  public TrainingData inColumnOrder() {
    FeatureStatistics statistics = featureStatistics();
    return withBlocks(transposed().replaceStorage(COLUMN_ORDER_BYTES * numStored))
        .withStatistics(statistics);
  }

  /** Like {@link #inColumnOrder}, but keeps this cache for other algorithms; a Spark job. */
  public TrainingData copyInColumnOrder() {
    WorkerBlocks copy = transposed().copy(COLUMN_ORDER_BYTES * numStored);
    Caching.fill(copy, copy::count);
    return of(copy.toJavaRDD(), numFeatures, rowsPerWorker, numStored, meanSquaredNorm)
        .with(test, featureStatistics());
  }

  private WorkerBlocks transposed() {
    long[] rows = grouped().layout.rowsPerPartition();
    double valuesPerRow = (double) numStored / numRows();
    return grouped()
        .withParts(
            (p, members) -> new ColumnBlocks(members.get(0).iterator(), rows[p] * valuesPerRow));
  }

  private TrainingData withBlocks(WorkerBlocks others) {
    compact.unpersist(false);
    return of(others.toJavaRDD(), numFeatures, rowsPerWorker, numStored, meanSquaredNorm)
        .with(test, known);
  }

  /**
   * The same data with many workers' blocks in each partition, in their order: for simulations,
   * whose workers need no tasks. If there are more workers than before, each gets the rows that it
   * would have got from the start, unless labels decided. The blocks come to the driver.
   *
   * @throws InvalidInputException if there are fewer examples than workers
   */
  public TrainingData gathered(int numWorkers) {
    return gathered(numWorkers, Math.min(numWorkers, blocks.context().defaultParallelism()));
  }

  TrainingData gathered(int numWorkers, int numPartitions) {
    JavaSparkContext spark = JavaSparkContext.fromSparkContext(blocks.context());
    List<ExampleBlock> all = collectByWorker();
    if (all.size() != numWorkers) {
      all = dealt(ExampleBlock.concat(all), numWorkers);
    }
    Broadcast<FeatureHistogram> shared =
        spark.broadcast(FeatureHistogram.of(all.iterator(), numFeatures));
    long numRows = numRows();
    JavaRDD<ExampleBlock> together =
        spark.parallelize(all, numPartitions).persist(StorageLevel.MEMORY_ONLY());
    return new TrainingData(
        together,
        numFeatures,
        all.stream().mapToLong(ExampleBlock::numRows).toArray(),
        numStored,
        meanSquaredNorm,
        together.map(block -> CompactBlock.of(block, shared.value(), numRows)),
        test == null ? null : test.coalesce(numPartitions).persist(StorageLevel.MEMORY_ONLY()),
        known);
  }

  private static List<ExampleBlock> dealt(ExampleBlock rows, int numWorkers) {
    InvalidInputException.require(
        rows.numRows() >= numWorkers,
        "%s: expected at most one for each of the %d examples, got %d",
        Setting.WORKERS,
        rows.numRows(),
        numWorkers);
    EvenRanges ranges = new EvenRanges(rows.numRows(), numWorkers);
    return IntStream.range(0, numWorkers)
        .mapToObj(w -> IntStream.range((int) ranges.start(w), (int) ranges.start(w + 1)))
        .map(range -> rows.pick(range.toArray()))
        .toList();
  }

  /** Gives the executors' memory back; for a session that lives on. */
  public void unpersist() {
    blocks.unpersist(false);
    compact.unpersist(false);
    if (test != null) {
      test.unpersist(false);
    }
  }

  /** The same training data with a test set. */
  public TrainingData withTest(JavaRDD<ExampleBlock> testBlocks) {
    return with(testBlocks, known);
  }

  /** The same training data, whose {@link #featureStatistics} need no job any more. */
  public TrainingData withStatistics(FeatureStatistics statistics) {
    return with(test, statistics);
  }

  TrainingData with(
      @Nullable JavaRDD<ExampleBlock> testBlocks, @Nullable FeatureStatistics statistics) {
    return new TrainingData(
        blocks,
        numFeatures,
        rowsPerWorker,
        numStored,
        meanSquaredNorm,
        compact,
        testBlocks,
        statistics);
  }

  /** Mean, deviation and bounds of every feature; a Spark job unless they are known. */
  public FeatureStatistics featureStatistics() {
    return known != null ? known : FeatureSums.statistics(grouped(), numFeatures);
  }

  /** max 1/p_j over the features that some example of a sparse data set stores; a Spark job. */
  public double maxInverseFrequency() {
    return workerColumns().map(block -> block.frequency().maxInverse()).reduce(Math::max);
  }

  /**
   * p_j of every feature, collected from a sparse data set: an array of length d, for those who
   * hold whole models in this process anyway; a Spark job.
   */
  public FeatureFrequency collectedFrequency() {
    FeatureHistogram histogram = FeatureSums.histogram(grouped(), numFeatures, numStored);
    long[] counts = new long[numFeatures];
    for (int k = 0; k < histogram.features().length; k++) {
      counts[histogram.features()[k]] = histogram.counts()[k];
    }
    return new FeatureFrequency(numRows(), counts);
  }

  /**
   * Examples of one mini-batch of every worker / n.
   *
   * @param batchSize examples per worker, 0 for all
   */
  public double epochsPerStep(int batchSize) {
    long examples = 0;
    for (long rows : rowsPerWorker) {
      examples += batchSize == 0 ? rows : Math.min(rows, batchSize);
    }
    return (double) examples / numRows();
  }

  public int numWorkers() {
    return rowsPerWorker.length;
  }

  /** n. */
  public long numRows() {
    return Arrays.stream(rowsPerWorker).sum();
  }
}
