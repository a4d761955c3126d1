package dev.triptych.spark.data;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.ExampleGenerator;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.spark.files.UrlPasswords;
import dev.triptych.spark.read.InputNotes;
import dev.triptych.spark.read.ReadOptions;
import dev.triptych.spark.read.RowLimit;
import dev.triptych.spark.read.SessionSettings;
import dev.triptych.spark.table.ColumnOptions;
import java.util.List;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads examples through Spark: files are read in parallel, the rows go to the workers in one
 * shuffle, and each worker's rows become persisted {@link ExampleBlock}s of a few MB. Which worker
 * gets which rows depends on (seed, order of the rows) only. Blocks are dense when more than half
 * of all values are not zero, else CSR; all blocks of one data set, the test set included, have the
 * same layout.
 *
 * <p>Missing or malformed files, fewer examples than workers, and features that are all zero cause
 * an {@link InvalidInputException} with one line that names file, line and field.
 *
 * <p>Stateless and thread-safe.
 */
public final class DataLoader {
  private static final Logger LOG = LoggerFactory.getLogger(DataLoader.class);

  private DataLoader() {}

  /** Loads a training set, and logs how it was understood. */
  public static TrainingData load(SparkSession spark, DataSource source, LoadOptions options) {
    return load(spark, source, null, options);
  }

  /**
   * Loads a training and a test set; the test set is scaled by the training set's statistics, and
   * features that the training set does not have are left out of it (their weights are zero).
   */
  public static TrainingData load(
      SparkSession spark, DataSource source, @Nullable DataSource test, LoadOptions options) {
    // The caller gets no schema, with which it could encode other rows.
    ColumnOptions columns =
        ColumnOptions.ofNumbers(options.labelColumn()).withLabelsAsIndices(true);
    InputNotes notes = new InputNotes();
    InputLoader loader =
        new InputLoader(spark, options, ReadOptions.DETECT, columns, null, notes, RowLimit.NONE);
    TrainingData data = SessionSettings.during(spark, () -> loader.read(source, test, null).load());
    notes.lines().forEach(LOG::info);
    notes.warnings().forEach(warning -> LOG.warn(UrlPasswords.hidden(warning)));
    return data;
  }

  /**
   * Deals blocks that were made in parallel to the workers, as if they were read from a file in the
   * order of their partitions. The blocks are made once.
   */
  public static TrainingData fromRdd(JavaRDD<ExampleBlock> blocks, LoadOptions options) {
    return fromRdd(blocks, null, options);
  }

  /** As {@link #fromRdd(JavaRDD, LoadOptions)}, with a test set made in the same way. */
  public static TrainingData fromRdd(
      JavaRDD<ExampleBlock> blocks, @Nullable JavaRDD<ExampleBlock> test, LoadOptions options) {
    EncodedRows rows = EncodedRows.read(Input.of(blocks), options, feature -> true);
    return Caching.orRelease(
        rows::close, () -> rows.load().withTest(test == null ? null : rows.encode(Input.of(test))));
  }

  /**
   * Makes rows 0 to {@code numRows} − 1 for training and the next {@code numTestRows} for testing,
   * in parallel, and deals them like a file's.
   */
  public static TrainingData generate(
      JavaSparkContext spark,
      ExampleGenerator generator,
      long numRows,
      long numTestRows,
      LoadOptions options) {
    return fromRdd(
        Input.generated(spark.sc(), generator, 0, numRows),
        numTestRows == 0 ? null : Input.generated(spark.sc(), generator, numRows, numTestRows),
        options);
  }

  /**
   * Block i becomes worker i's data, as it is.
   *
   * @throws IllegalArgumentException if the blocks differ in features or layout, or one is empty
   */
  public static TrainingData fromBlocks(JavaSparkContext spark, List<ExampleBlock> blocks) {
    ExampleBlock first = blocks.get(0);
    for (ExampleBlock block : blocks) {
      check(
          block.numRows() > 0
              && block.numFeatures() == first.numFeatures()
              && block.isDense() == first.isDense(),
          "a block is empty, or differs from the first in features or layout");
    }
    JavaRDD<ExampleBlock> cached =
        spark
            .parallelize(blocks, blocks.size())
            .setName("training set")
            .persist(StorageLevel.MEMORY_AND_DISK());
    long[] rowsPerWorker = blocks.stream().mapToLong(ExampleBlock::numRows).toArray();
    return TrainingData.of(cached, first.numFeatures(), rowsPerWorker, 0, Double.NaN)
        .cached(DataSummary.Statistics.NONE, false, false);
  }
}
