package dev.triptych.spark.data;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.ExampleGenerator;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.spark.data.WorkerShuffle.RowOrder;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;

/**
 * Loads examples through Spark: files are read in parallel, the rows go to the workers in one
 * shuffle, and each worker's rows become one persisted {@link ExampleBlock}. Which worker gets
 * which rows depends on (seed, order of the rows) only. Blocks are dense when more than half of all
 * values are not zero, else CSR; all blocks of one data set, the test set included, have the same
 * layout. Bad input is an {@link InvalidInputException} with one line that names file, line and
 * field.
 *
 * <p>Stateless and thread-safe.
 */
public final class DataLoader {
  private static final double DENSE_ABOVE = 0.5;
  private static final int TREE_DEPTH = 2;
  private static final int ROWS_AT_ONCE = 8192;

  private DataLoader() {}

  /**
   * @throws InvalidInputException missing or malformed files, no examples, fewer examples than
   *     workers, only zero features, a worker's share that no array holds
   */
  public static TrainingData load(SparkSession spark, DataSource source, LoadOptions options) {
    return load(spark, source, null, options);
  }

  /**
   * Loads a training and a test set; the test set is scaled by the training set's statistics, and
   * features that the training set does not have are left out of it (their weights are zero).
   *
   * @throws InvalidInputException as for the training set
   */
  public static TrainingData load(
      SparkSession spark, DataSource source, @Nullable DataSource test, LoadOptions options) {
    return InputLoader.withDefaults(spark, options, loader -> loader.load(source, test)).data();
  }

  /**
   * Loads any table that Spark can make: a column {@code label} (or the one that is asked for), and
   * either a column {@code features} with vectors or arrays, or other columns, which {@link
   * InputLoader} encodes.
   *
   * @throws InvalidInputException as for files
   */
  public static TrainingData load(Dataset<Row> table, LoadOptions options) {
    return InputLoader.withDefaults(table.sparkSession(), options, loader -> loader.load(table))
        .data();
  }

  /**
   * Deals blocks that were made in parallel (generators) to the workers, as if they were read from
   * a file in the order of their partitions. The blocks are made once.
   *
   * @throws InvalidInputException as for files
   */
  public static TrainingData fromRdd(JavaRDD<ExampleBlock> blocks, LoadOptions options) {
    return fromRdd(blocks, null, options);
  }

  /** As {@link #fromRdd(JavaRDD, LoadOptions)}, with a test set made in the same way. */
  public static TrainingData fromRdd(
      JavaRDD<ExampleBlock> blocks, @Nullable JavaRDD<ExampleBlock> test, LoadOptions options) {
    return reportingBadInput(
        () -> {
          Loaded training = deal(Input.of(blocks), options);
          return test == null ? training.data : training.withTest(Input.of(test));
        });
  }

  /**
   * Makes rows 0 to {@code numRows} − 1 for training and the next {@code numTestRows} for testing,
   * in parallel, and deals them like a file's.
   *
   * @throws InvalidInputException as for files
   */
  public static TrainingData generate(
      JavaSparkContext spark,
      ExampleGenerator generator,
      long numRows,
      long numTestRows,
      LoadOptions options) {
    JavaRDD<ExampleBlock> test =
        numTestRows == 0 ? null : generated(spark, generator, numRows, numRows + numTestRows);
    return fromRdd(generated(spark, generator, 0, numRows), test, options);
  }

  /** Rows {@code from} to {@code to} − 1, made in the tasks. */
  static JavaRDD<ExampleBlock> generated(
      JavaSparkContext spark, ExampleGenerator generator, long from, long to) {
    int numParts =
        (int) Math.max(1, Math.min((to - from) / ROWS_AT_ONCE, 4L * spark.defaultParallelism()));
    EvenRanges parts = new EvenRanges(to - from, numParts);
    return spark
        .parallelize(IntStream.range(0, numParts).boxed().toList(), numParts)
        .flatMap(
            p -> {
              long end = from + parts.start(p + 1);
              return LongStream.iterate(
                      from + parts.start(p), start -> start < end, start -> start + ROWS_AT_ONCE)
                  .mapToObj(start -> generator.rows(start, Math.min(end, start + ROWS_AT_ONCE)))
                  .iterator();
            });
  }

  /**
   * Partition i, which has one block, becomes worker i's data, as it is and where it is; made when
   * it is first used.
   *
   * @param statistics of the examples
   * @param rowsPerWorker 0 is allowed for algorithms that always take all examples
   * @param numStored stored entries of all blocks
   */
  public static TrainingData inPlace(
      JavaRDD<ExampleBlock> blocks,
      FeatureStatistics statistics,
      long[] rowsPerWorker,
      long numStored) {
    return TrainingData.of(
            blocks.setName("training set").persist(StorageLevel.MEMORY_AND_DISK()),
            statistics.numFeatures(),
            rowsPerWorker,
            numStored,
            statistics.meanSquaredNorm())
        .withStatistics(statistics);
  }

  /**
   * Block i becomes worker i's data, as it is.
   *
   * @throws IllegalArgumentException if the blocks differ in features or layout, or one is empty
   */
  public static TrainingData fromBlocks(JavaSparkContext spark, List<ExampleBlock> blocks) {
    ExampleBlock first = blocks.get(0);
    for (ExampleBlock block : blocks) {
      if (block.numRows() == 0
          || block.numFeatures() != first.numFeatures()
          || block.isDense() != first.isDense()) {
        throw new IllegalArgumentException(
            "a block is empty, or differs from the first in features or layout");
      }
    }
    return TrainingData.persisted(
        spark.parallelize(blocks, blocks.size()),
        first.numFeatures(),
        blocks.stream().mapToLong(ExampleBlock::numRows).toArray());
  }

  /** A training set, and how its rows came to the workers. */
  record Loaded(TrainingData data, WorkerShuffle shuffle) {

    /** Test rows stay in their order, and are treated as training rows were. */
    TrainingData withTest(Input input) {
      JavaRDD<InputBlock> blocks = input.blocks().persist(StorageLevel.MEMORY_AND_DISK());
      try {
        InputIndex index = InputIndex.of(input, blocks, false);
        if (index.numFeatures() > shuffle.numFeatures()) {
          throw new InvalidInputException(
              "%s: expected at most %s features like the training set, got %s"
                  .formatted(input.name(), shuffle.numFeatures(), index.numFeatures()));
        }
        JavaRDD<ExampleBlock> test =
            shuffle
                .ofTest(index)
                .shuffle(blocks)
                .setName("test set")
                .persist(StorageLevel.MEMORY_AND_DISK());
        test.count();
        return data.withTest(test);
      } finally {
        blocks.unpersist(false);
      }
    }
  }

  static Loaded deal(Input input, LoadOptions options) {
    JavaRDD<InputBlock> blocks = input.blocks().persist(StorageLevel.MEMORY_AND_DISK());
    try {
      DataDistribution distribution = options.distribution();
      InputIndex index =
          InputIndex.of(input, blocks, distribution.kind() != DataDistribution.Kind.IID);
      int numWorkers = options.numWorkers();
      if (index.numRows() < numWorkers) {
        throw new InvalidInputException(
            "%s: expected at least one example per worker, got %s examples for %s workers"
                .formatted(input.name(), index.numRows(), numWorkers));
      }
      if (index.numEntries() == 0) {
        throw new InvalidInputException(
            input.name()
                + ": expected features that are not zero, every feature of every example is");
      }
      int numFeatures = options.numFeatures() == null ? index.numFeatures() : options.numFeatures();
      if (index.numFeatures() > numFeatures) {
        throw new InvalidInputException(
            "%s: expected at most %s features, got %s"
                .formatted(input.name(), numFeatures, index.numFeatures()));
      }
      Scaling scaling = scaling(blocks.map(block -> block.rows), numFeatures, options.scale());
      EvenRanges workers = new EvenRanges(index.numRows(), numWorkers);
      boolean dense =
          index.numEntries() + scaling.added > DENSE_ABOVE * index.numRows() * numFeatures
              && workers.size(0) * (double) numFeatures <= ExampleBlock.MAX_ENTRIES;
      RowOrder order =
          switch (distribution.kind()) {
            case IID -> new IndexPermutation(index.numRows(), options.seed())::apply;
            case BY_LABEL -> row -> row;
            case DIRICHLET ->
                new LabelSkew(index.rowsPerLabel(), workers, distribution.alpha(), options.seed());
          };
      WorkerShuffle shuffle =
          new WorkerShuffle(workers, order, index.partitions(), numFeatures, dense, scaling.rule);
      long[] rowsPerWorker = IntStream.range(0, numWorkers).mapToLong(workers::size).toArray();
      return new Loaded(
          TrainingData.persisted(shuffle.shuffle(blocks), numFeatures, rowsPerWorker), shuffle);
    } finally {
      blocks.unpersist(false);
    }
  }

  /** What to do with the features, and how many zeros it turns into stored entries. */
  private record Scaling(@Nullable FeatureScaling rule, long added) {}

  private static Scaling scaling(JavaRDD<ExampleBlock> blocks, int numFeatures, Scale scale) {
    if (scale.kind() != Scale.Kind.NONE) {
      HeapLimit.check(
          "--scale", numFeatures, (scale.kind() == Scale.Kind.FACTOR ? 16.0 : 96.0) * numFeatures);
    }
    return switch (scale.kind()) {
      case NONE -> new Scaling(null, 0);
      case FACTOR -> new Scaling(FeatureScaling.factor(numFeatures, scale.factor()), 0);
      case STANDARD -> new Scaling(FeatureScaling.standard(statistics(blocks, numFeatures)), 0);
      case MINMAX -> {
        FeatureStatistics statistics = statistics(blocks, numFeatures);
        FeatureScaling rule = FeatureScaling.minMax(statistics);
        long added =
            IntStream.of(rule.shiftedFeatures())
                .mapToLong(j -> statistics.numRows() - statistics.count(j))
                .sum();
        yield new Scaling(rule, added);
      }
    };
  }

  /** Mean, deviation and bounds of every feature; a Spark job. */
  public static FeatureStatistics statistics(JavaRDD<ExampleBlock> blocks, int numFeatures) {
    return blocks
        .mapPartitions(
            iterator -> {
              FeatureStatistics statistics = new FeatureStatistics(numFeatures);
              iterator.forEachRemaining(block -> statistics.add(block));
              return List.of(statistics).iterator();
            })
        .treeReduce(FeatureStatistics::merge, TREE_DEPTH);
  }

  /** Runs Spark jobs; a bad input found in a task arrives as it was thrown there. */
  static <T> T reportingBadInput(Supplier<T> load) {
    try {
      return load.get();
    } catch (Exception e) {
      for (Throwable cause = e; cause != null; cause = cause.getCause()) {
        if (cause instanceof InvalidInputException invalid) {
          throw invalid;
        }
      }
      throw e;
    }
  }
}
