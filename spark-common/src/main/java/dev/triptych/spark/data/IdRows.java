package dev.triptych.spark.data;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.conditioning.DataProfile;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.Request;
import dev.triptych.core.training.Decision;
import dev.triptych.spark.ids.IdChunk;
import dev.triptych.spark.ids.IdDictionary;
import dev.triptych.spark.ids.TrainedEmbeddings;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.apache.commons.collections4.ListUtils;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.jspecify.annotations.Nullable;

/**
 * Rows of ID columns, read once and encoded by their dictionary. Classes become −1 and +1, numeric
 * labels are centered, and weights get a mean of 1. Internal; owns its caches.
 */
public final class IdRows implements AutoCloseable {
  private final IdChunk.Reader reader;
  private final List<Runnable> releases = new ArrayList<>();
  private final IdInput input;
  private final IdDictionary dictionary;
  private final FeatureScaling scaling;
  private final double labelShift;
  private final List<Decision> readingLines;
  private @Nullable PackedRows packed;

  /**
   * Reads rows that suit the reader, and counts their IDs; two Spark jobs.
   *
   * @param balancesLoad see {@link InputTasks#of}
   */
  public IdRows(Dataset<Row> table, IdChunk.Reader reader, int minCount, boolean balancesLoad) {
    this.reader = reader;
    input = read(table, balancesLoad);
    readingLines =
        ListUtils.union(
            balancesLoad ? InputTasks.lines(input.chunks) : List.of(), input.outlierLines());
    IdChunk.Summary seen = Caching.orRelease(this::close, () -> requireRows(input.seen()));
    dictionary =
        Caching.orRelease(
            this::close, () -> new IdDictionary(input.chunks, seen, reader.columns(), minCount));
    releases.add(dictionary::close);
    FeatureStatistics features = seen.features();
    scaling =
        input.standardizing(
            IntStream.range(0, features.numFeatures())
                .filter(j -> 2 * features.numNonZeros(j) > features.numRows())
                .toArray());
    double deviation = Math.sqrt(seen.labels().variance(0));
    double mean = seen.labels().mean(0);
    labelShift =
        reader.isBinary() ? 0 : deviation > 0 ? FeatureStatistics.rounded(deviation, mean) : mean;
  }

  private IdInput read(Dataset<Row> table, boolean balancesLoad) {
    IdInput read = new IdInput(table, reader, balancesLoad);
    releases.add(read::close);
    return read;
  }

  private static IdChunk.Summary requireRows(IdChunk.Summary rows) {
    require(rows.labels().numRows() > 0, "expected training rows with a weight above 0, got none");
    return rows;
  }

  private IdChunk.Change change() {
    IdChunk.Change features = input.scaledBy(scaling);
    BlockTransform rest =
        labeling(reader.isBinary(), labelShift, (double) labels().numRows() / labels().weightSum());
    return block -> rest.apply(features.apply(block));
  }

  /** Turns classes into −1 and +1, or subtracts from numeric labels, and scales the weights. */
  public static BlockTransform labeling(boolean isBinary, double labelShift, double weightScale) {
    return block -> {
      double[] labels = new double[block.numRows()];
      Arrays.setAll(labels, r -> isBinary ? 2 * block.label(r) - 1 : block.label(r) - labelShift);
      return (weightScale == 1 ? block : block.scaleWeights(weightScale)).withLabels(labels);
    };
  }

  /** Returns the statistics of the labels as they were read. */
  public FeatureStatistics labels() {
    return input.seen().labels();
  }

  public IdDictionary dictionary() {
    return dictionary;
  }

  /** Returns the plan's lines about reading tasks that balance the load, and about outliers. */
  public List<Decision> readingLines() {
    return readingLines;
  }

  /** The first call is a Spark job. */
  private PackedRows packed() {
    if (packed == null) {
      packed = input.packed(dictionary.encode(input.chunks, change()));
      releases.add(packed::close);
    }
    return packed;
  }

  /** Returns the encoded rows in their partitions. */
  public JavaRDD<ExampleBlock> blocks() {
    return packed().blocks();
  }

  /** Assigns the rows to workers as the planner says, without statistics of the features. */
  public TrainingData assign(Request request, Model model, long seed) {
    RowSummary summary = packed().summary();
    EncodedRows rows =
        EncodedRows.of(
            packed(),
            LoadOptions.of(1, seed, model.labelKind()),
            block -> block,
            model.numFeatures(),
            false);
    int numSlots = input.chunks.context().defaultParallelism();
    return rows.assign(
        rows.layout(request, model.parametersPerFeature(), 0, false, numSlots),
        (double) summary.numStored() / (double) rows.numRows(),
        new DataProfile(summary.profile().labels(), null));
  }

  /**
   * Reads other rows, whose IDs do not count, and returns them encoded; a Spark job.
   *
   * @param check receives their number
   */
  public JavaRDD<ExampleBlock> encode(Dataset<Row> table, LongConsumer check) {
    IdInput others = read(table, false);
    check.accept(others.seen().labels().numRows());
    input.seen().requireSizeIn(others.seen(), reader.columns());
    return dictionary.encode(others.chunks, change());
  }

  /** Returns what turns the weights of these features into a model of the named columns. */
  public TrainedEmbeddings converter(SparkSession spark, List<String> columns) {
    return new TrainedEmbeddings(spark, dictionary, input.seen(), columns, scaling, labelShift);
  }

  @Override
  public void close() {
    releases.forEach(Runnable::run);
    releases.clear();
  }
}
