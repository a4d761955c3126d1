package dev.triptych.spark.data;

import dev.triptych.core.conditioning.Outliers;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.data.Fence;
import dev.triptych.core.data.IdMap;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.Safeguards;
import dev.triptych.core.training.Decision;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.ids.IdChunk;
import dev.triptych.spark.ids.IdColumns;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.Shared;
import dev.triptych.spark.read.InternalRows;
import java.util.Arrays;
import java.util.List;
import java.util.PrimitiveIterator;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;

/** Rows of ID columns, read once and cached in chunks. Internal; owns its cache. */
public final class IdInput implements AutoCloseable {
  final JavaRDD<IdChunk> chunks;
  private final IdChunk.Summary seen = new IdChunk.Summary();
  private final @Nullable Outliers outliers;

  /**
   * Reads rows that suit the reader; a Spark job.
   *
   * @param balancesLoad see {@link InputTasks#of}
   */
  public IdInput(Dataset<Row> table, IdChunk.Reader reader, boolean balancesLoad) {
    chunks =
        GroupedRdd.mapPartitions(
                InputTasks.of(table, InternalRows::of, balancesLoad),
                (p, rows) -> reader.read(rows))
            .setName("input IDs")
            .persist(StorageLevel.MEMORY_AND_DISK());
    outliers = Caching.orRelease(this::close, () -> outliers(summarize(reader.columns())));
  }

  /** Returns the number of each partition's first row. */
  private long[] summarize(IdColumns columns) {
    LongStream.Builder firstRows = LongStream.builder();
    Collect.forEach(
        GroupedRdd.mapPartitions(
            chunks, (p, own) -> List.of(IdChunk.Summary.of(own, columns)).iterator()),
        part -> {
          firstRows.add(seen.labels().numRows());
          seen.merge(part, columns);
        });
    return firstRows.build().toArray();
  }

  /** Examines a sample of the numeric features that the partitions do not change; a Spark job. */
  private @Nullable Outliers outliers(long[] firstRows) {
    FeatureStatistics features = seen.features();
    if (IntStream.range(0, features.numFeatures()).allMatch(features::isIndicator)) {
      return null;
    }
    long numRows = features.numRows();
    long numValues =
        IntStream.range(0, features.numFeatures()).mapToLong(features::numNonZeros).sum();
    int count = DataSummary.sampledRows((double) numValues / (double) numRows, 1);
    IndexPermutation order = new IndexPermutation(numRows, 0);
    JavaRDD<ExampleBlock> drawn =
        GroupedRdd.mapPartitions(
            chunks,
            (p, own) -> {
              PrimitiveIterator.OfLong numbers = LongStream.range(firstRows[p], numRows).iterator();
              return IteratorUtils.transformedIterator(
                  own, chunk -> drawn(chunk.numbers(), numbers, order, count));
            });
    return Outliers.find(Fence.FEW, features, ExampleBlock.concat(Collect.toList(drawn)));
  }

  private static ExampleBlock drawn(
      ExampleBlock rows, PrimitiveIterator.OfLong numbers, IndexPermutation order, int count) {
    long[] positions = new long[rows.numRows()];
    Arrays.setAll(positions, row -> numbers.nextLong());
    order.applyAll(positions);
    return rows.pick(
        IntStream.range(0, positions.length).filter(row -> positions[row] < count).toArray());
  }

  /** Returns the plan's line about outliers, if there are any. */
  public List<Decision> outlierLines() {
    return outliers == null ? List.of() : List.of(Safeguards.outlierLine(outliers.numFeatures()));
  }

  public IdChunk.Summary seen() {
    return seen;
  }

  /** Gives each numeric feature about the size of an ID, and centers these ones. */
  public FeatureScaling standardizing(int[] centered) {
    FeatureStatistics features =
        outliers == null ? seen.features() : outliers.apply(seen.features());
    FeatureScaling units = FeatureScaling.withoutUnits(features, j -> true);
    double[] factors = new double[features.numFeatures()];
    Arrays.setAll(factors, j -> units == null ? 1 : units.factorOf(j));
    double[] means =
        Arrays.stream(centered)
            .mapToDouble(j -> FeatureStatistics.rounded(1 / factors[j], features.mean(j)))
            .toArray();
    return new FeatureScaling(factors, centered, means);
  }

  /** Limits the outliers of the numeric features, and scales them. */
  IdChunk.Change scaledBy(FeatureScaling scaling) {
    Shared<FeatureScaling> shared =
        new Shared<>(chunks.context(), scaling, scaling.factors().length);
    Outliers limits = outliers;
    return block ->
        block.numFeatures() == 0
            ? block
            : shared.get().apply(limits == null ? block : limits.apply(block));
  }

  /** Collects the distinct IDs with their counts; a Spark job. */
  public IdMap counts() {
    IdMap all = new IdMap(0);
    Collect.forEach(
        GroupedRdd.mapPartitions(chunks, (p, own) -> List.of(IdChunk.counts(own)).iterator()),
        all::addAll);
    return all;
  }

  /**
   * Returns the rows with hashes of their IDs as features, which identify them without a
   * dictionary.
   */
  public JavaRDD<ExampleBlock> hashed() {
    int first = seen.features().numFeatures();
    return chunks.map(
        chunk ->
            chunk.encode(
                id -> first + Math.floorMod(id.hash(), Integer.MAX_VALUE - first),
                Integer.MAX_VALUE,
                block -> block));
  }

  /**
   * Encodes and caches the rows; a Spark job. The numeric features come first, and then each
   * column's shared entry.
   *
   * @param features of the IDs that do not use the shared entry
   */
  public PackedRows encode(IdMap features, int numFeatures, FeatureScaling scaling) {
    Shared<IdMap> shared = new Shared<>(chunks.context(), features, features.size());
    IdChunk.Change change = scaledBy(scaling);
    int numNumeric = scaling.factors().length;
    return packed(
        chunks.map(
            chunk ->
                chunk.encode(shared.get(), column -> numNumeric + column, numFeatures, change)));
  }

  /** Replaces this cache by one of the encoded rows; a Spark job. */
  PackedRows packed(JavaRDD<ExampleBlock> encoded) {
    PackedRows packed =
        PackedRows.read(
            Input.of(encoded).blocks(),
            RowSummary.ofInput(false, chunks.getNumPartitions()),
            TreeReduction.DEFAULT_DEPTH);
    close();
    return packed;
  }

  @Override
  public void close() {
    if (chunks.getStorageLevel().isValid()) {
      chunks.unpersist(false);
    }
  }
}
