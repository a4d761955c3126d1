package dev.triptych.spark.data;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.ExampleGenerator;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.family.linear.PenaltySearch;
import dev.triptych.core.plan.CostModel;
import dev.triptych.core.plan.Layout;
import dev.triptych.spark.rdd.Shared;
import dev.triptych.spark.read.ReadFailure;
import java.util.List;
import java.util.Objects;
import java.util.function.IntPredicate;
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
 * shuffle, and each worker's rows become persisted {@link ExampleBlock}s of a few MB. Which worker
 * gets which rows depends on (seed, order of the rows) only. Blocks are dense when more than half
 * of all values are not zero, else CSR; all blocks of one data set, the test set included, have the
 * same layout. Bad input is an {@link InvalidInputException} with one line that names file, line
 * and field.
 *
 * <p>Stateless and thread-safe.
 */
public final class DataLoader {

  private static final int ROWS_AT_ONCE = 8192;

  private DataLoader() {}

  /**
   * @throws InvalidInputException missing or malformed files, no examples, fewer examples than
   *     workers, only zero features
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
    return ReadFailure.unwrapped(
        () -> {
          Loaded training = deal(Input.of(blocks), options, LoadPlan.COMPLETE, feature -> true);
          return test == null ? training.data() : training.withTest(Input.of(test));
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
    return TrainingData.measured(
        WorkerBlocks.of(
            spark
                .parallelize(blocks, blocks.size())
                .setName("training set")
                .persist(StorageLevel.MEMORY_AND_DISK()),
            blocks.stream().mapToLong(ExampleBlock::numRows).toArray()),
        first.numFeatures());
  }

  /** A training set, with the transform that gave its rows their scale and layout. */
  record Loaded(
      SummarizedData summarized,
      InputIndex index,
      @Nullable FeatureScaling scaling,
      BlockTransform transform,
      @Nullable ExampleBlock sample) {
    TrainingData data() {
      return summarized.data();
    }

    /** Test rows stay in their partitions, and are transformed like the training rows. */
    TrainingData withTest(Input input) {
      try (PackedRows rows = PackedRows.read(input, false)) {
        require(
            rows.index.numFeatures() <= data().numFeatures(),
            "%s: expected at most %s features like the training set, got %s",
            input.name(),
            data().numFeatures(),
            rows.index.numFeatures());
        JavaRDD<ExampleBlock> test =
            rows.blocks()
                .map(transform::apply)
                .setName("test set")
                .persist(StorageLevel.MEMORY_AND_DISK());
        Caching.fill(test.rdd(), test::count);
        return data().withTest(test);
      }
    }
  }

  /** Loads a training set. Automatic scaling applies to the features that have a unit. */
  static Loaded deal(Input input, LoadOptions requested, LoadPlan plan, IntPredicate hasUnit) {

    boolean isIid = requested.distribution().kind() == DataDistribution.Kind.IID;
    PackedRows rows = PackedRows.read(input, !isIid);
    try {
      int width = Objects.requireNonNullElse(requested.numFeatures(), rows.index.numFeatures());
      Layout layout = plan.layout(rows, width, requested);
      LoadOptions options = withWorkers(requested, layout);
      int numFeatures = checkedWidth(input.name(), rows.index, options);
      Scaling scaling = scaling(rows, numFeatures, options.scale(), hasUnit);
      boolean dense = rows.isDense(numFeatures, scaling.added);
      Shared<FeatureScaling> rule =
          scaling.rule == null
              ? null
              : new Shared<>(input.blocks().context(), scaling.rule, numFeatures);
      BlockTransform transform =
          block -> (rule == null ? block : rule.get().apply(block)).withLayout(numFeatures, dense);
      Encoding encoding =
          new Encoding(requested, transform, numFeatures, dense, dense || rule != null);
      ExampleBlock sample =
          plan.drawsSample()
              ? RowSample.of(rows, transform, PenaltySearch.MAX_VALUES, options.seed())
              : null;
      PackedRows source = plan.cache() == null ? rows : plan.cache().keep(rows, encoding);
      return new Loaded(
          encoding.assign(source, layout, plan), rows.index, scaling.rule, transform, sample);
    } catch (Exception e) {
      rows.close();
      throw e;
    }
  }

  /** How the rows that were read become training rows, in any layout. */
  record Encoding(
      LoadOptions options,
      BlockTransform transform,
      int numFeatures,
      boolean isDense,
      boolean isCostly) {
    SummarizedData assign(PackedRows rows, Layout layout, LoadPlan plan) {
      PackedRows.Assignment assignment =
          rows.assign(
              layout, withWorkers(options, layout), transform, numFeatures, isDense, isCostly);
      long numBytes = assignment.uncachedBytes();
      WorkerBlocks blocks =
          numBytes == 0 ? assignment.blocks() : assignment.blocks().copy(numBytes);
      SummarizedData data =
          ReadFailure.unwrapped(
              () -> SummarizedData.fill(blocks, numFeatures, layout, plan.statistics(numFeatures)));
      if (numBytes > 0) {
        rows.close();
      }
      return data;
    }
  }

  private static LoadOptions withWorkers(LoadOptions requested, Layout layout) {
    return new LoadOptions(
        layout.workers().value(),
        requested.distribution(),
        requested.seed(),
        requested.numFeatures(),
        requested.scale(),
        requested.labels(),
        requested.labelColumn());
  }

  private static int checkedWidth(String name, InputIndex index, LoadOptions options) {
    require(
        index.numRows() >= options.numWorkers(),
        "%s: expected at least one example per worker, got %s examples for %s workers",
        name,
        index.numRows(),
        options.numWorkers());
    require(
        index.numEntries() > 0,
        "%s: expected features that are not zero, every feature of every example is",
        name);
    int numFeatures = Objects.requireNonNullElse(options.numFeatures(), index.numFeatures());
    require(
        index.numFeatures() <= numFeatures,
        "%s: expected at most %s features, got %s",
        name,
        numFeatures,
        index.numFeatures());
    return numFeatures;
  }

  /** What to do with the features, and how many zeros it turns into stored entries. */
  private record Scaling(@Nullable FeatureScaling rule, long added) {}

  private static Scaling scaling(
      PackedRows rows, int numFeatures, Scale scale, IntPredicate hasUnit) {
    if (scale.kind() != Scale.Kind.NONE && scale.kind() != Scale.Kind.AUTO) {
      HeapLimit.check(
          "--scale", numFeatures, (scale.kind() == Scale.Kind.FACTOR ? 16.0 : 96.0) * numFeatures);
    }
    return switch (scale.kind()) {
      case NONE -> new Scaling(null, 0);
      // As in the planner, the driver has no statistics of a model that it cannot hold.
      case AUTO ->
          new Scaling(
              numFeatures > CostModel.MAX_COLLECTED_WEIGHTS
                      || IntStream.range(0, numFeatures).noneMatch(hasUnit)
                  ? null
                  : FeatureScaling.withoutUnits(rows.statistics(numFeatures), hasUnit),
              0);
      case FACTOR -> new Scaling(FeatureScaling.factor(numFeatures, scale.factor()), 0);
      case STANDARD ->
          new Scaling(FeatureScaling.standard(statisticsForScaling(rows, numFeatures)), 0);
      case MINMAX -> {
        FeatureStatistics statistics = statisticsForScaling(rows, numFeatures);
        FeatureScaling rule = FeatureScaling.minMax(statistics);
        long added =
            IntStream.of(rule.shiftedFeatures())
                .mapToLong(j -> statistics.numRows() - statistics.count(j))
                .sum();
        yield new Scaling(rule, added);
      }
    };
  }

  /** Checkpoints hold a checksum of the scaled values, so the rounding must not change. */
  private static FeatureStatistics statisticsForScaling(PackedRows rows, int numFeatures) {
    return FeatureSums.statistics(rows.grouped(rows.parallelism()), numFeatures, false);
  }
}
