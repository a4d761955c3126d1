package dev.triptych.spark.data;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.conditioning.RowSplitting;
import dev.triptych.core.conditioning.Standardization;
import dev.triptych.core.data.CompactBlock;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureFrequency;
import dev.triptych.core.data.FeatureStatistics;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.broadcast.Broadcast;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;

/**
 * Persisted training data: partition i of {@link #blocks()} holds exactly one block, the examples
 * of worker i.
 *
 * @param blocks N partitions with one block each, persisted
 * @param numFeatures d
 * @param rowsPerWorker examples of each worker, length N
 * @param numStored stored entries in all blocks
 * @param meanSquaredNorm (1/n) Σ c_i ‖x_i‖², c_i being the examples' weights
 * @param compact the same blocks over the features they store, for sparse blocks; computed and
 *     persisted at first use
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

  /** Features times partitions whose statistics the driver merges by itself. */
  private static final int MAX_COLLECTED_STATISTICS = 1 << 16;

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

  /** Persists the blocks, one for each worker, and adds up what must be known of them. */
  static TrainingData persisted(
      JavaRDD<ExampleBlock> blocks, int numFeatures, long[] rowsPerWorker) {
    blocks.setName("training set").persist(StorageLevel.MEMORY_AND_DISK());
    long numStored = 0;
    double squaredNorms = 0;
    // In the order of the workers, so that the sum is the same each time.
    for (double[] ofBlock : blocks.map(TrainingData::storedAndSquaredNorms).collect()) {
      numStored += (long) ofBlock[0];
      squaredNorms += ofBlock[1];
    }
    return of(
        blocks,
        numFeatures,
        rowsPerWorker,
        numStored,
        squaredNorms / Arrays.stream(rowsPerWorker).sum());
  }

  private static double[] storedAndSquaredNorms(ExampleBlock block) {
    double squaredNorms = 0;
    for (int r = 0; r < block.numRows(); r++) {
      squaredNorms += block.weight(r) * block.squaredNorm(r);
    }
    return new double[] {block.numStored(), squaredNorms};
  }

  /**
   * The same data with many workers' blocks in each partition, in their order: for simulations,
   * whose workers need no tasks. If there are more workers than before, each gets the rows that it
   * would have got from the start, unless labels decided. The blocks come to the driver.
   *
   * @throws InvalidInputException if there are fewer examples than workers
   */
  public TrainingData gathered(int numWorkers) {
    JavaSparkContext spark = JavaSparkContext.fromSparkContext(blocks.context());
    int numPartitions = Math.min(numWorkers, spark.defaultParallelism());
    List<ExampleBlock> all = blocks.collect();
    if (all.size() != numWorkers) {
      all = dealt(ExampleBlock.concat(all), numWorkers);
    }
    int[] counts = new int[numFeatures];
    all.forEach(block -> block.countStored(counts));
    Broadcast<int[]> shared = spark.broadcast(counts);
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
    if (rows.numRows() < numWorkers) {
      throw new InvalidInputException(
          "--workers: expected at most one for each of the %d examples, got %d"
              .formatted(rows.numRows(), numWorkers));
    }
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

  private TrainingData with(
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

  /**
   * The same examples with the values of feature j times {@code factors[j]}, test examples too; a
   * second copy of the values, persisted at first use.
   *
   * @param factors 1 over the root mean square of the stored values
   */
  public TrainingData scaled(double[] factors) {
    Broadcast<double[]> shared =
        JavaSparkContext.fromSparkContext(blocks.context()).broadcast(factors);
    TrainingData scaled =
        of(
            scaled(blocks, shared),
            numFeatures,
            rowsPerWorker,
            numStored,
            (double) numStored / numRows());
    return test == null ? scaled : scaled.withTest(scaled(test, shared));
  }

  private static JavaRDD<ExampleBlock> scaled(
      JavaRDD<ExampleBlock> blocks, Broadcast<double[]> factors) {
    return blocks
        .map(block -> block.scaleColumns(factors.value()))
        .setName("scaled examples")
        .persist(blocks.getStorageLevel());
  }

  /** Returns a persisted copy of the training and test examples in new variables; a Spark job. */
  public TrainingData standardized(Standardization change) {
    // Part of the closure, not a broadcast: Kryo cannot read the model, which is a record.
    TrainingData copy =
        persisted(blocks.map(block -> change.apply(block)), numFeatures, rowsPerWorker);
    return test == null
        ? copy
        : copy.withTest(test.map(block -> change.apply(block)).persist(test.getStorageLevel()));
  }

  /** Returns a persisted copy of the training examples after {@link RowSplitting}; a Spark job. */
  public TrainingData withHeavyRowsSplit() {
    long[] rows = Arrays.stream(rowsPerWorker).map(count -> RowSplitting.GROWTH * count).toArray();
    return persisted(blocks.map(RowSplitting::split), numFeatures, rows).with(test, null);
  }

  /**
   * Mean, deviation and bounds of every feature; a Spark job unless they are known. For wide data
   * Spark merges them in the order in which they come, so they repeat to rounding, not bit for bit.
   */
  public FeatureStatistics featureStatistics() {
    if (known != null) {
      return known;
    }
    int width = numFeatures;
    if ((long) width * numWorkers() > MAX_COLLECTED_STATISTICS) {
      return DataLoader.statistics(blocks, width);
    }
    FeatureStatistics total = new FeatureStatistics(width);
    blocks
        .map(
            block -> {
              FeatureStatistics part = new FeatureStatistics(width);
              part.add(block);
              return part;
            })
        .collect()
        .forEach(total::merge);
    return total;
  }

  /** max 1/p_j over the features that some example of a sparse data set stores; a Spark job. */
  public double maxInverseFrequency() {
    return compact.map(block -> block.frequency().maxInverse()).reduce(Math::max);
  }

  /**
   * How many features a mini-batch of some worker is expected to store, of a sparse data set; a
   * Spark job.
   */
  public double touchedFeatures(int batchSize) {
    return compact.map(block -> block.frequency().expectedTouched(batchSize)).reduce(Math::max);
  }

  /**
   * p_j of every feature, collected from a sparse data set: an array of length d, for those who
   * hold whole models in this process anyway; a Spark job.
   */
  public FeatureFrequency collectedFrequency() {
    int[] counts = new int[numFeatures];
    List<int[][]> parts =
        compact
            .map(
                block -> {
                  int[] own = new int[block.features().length];
                  Arrays.setAll(own, block.frequency()::count);
                  return new int[][] {block.features(), own};
                })
            .collect();
    for (int[][] part : parts) {
      for (int k = 0; k < part[0].length; k++) {
        counts[part[0][k]] = part[1][k];
      }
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
