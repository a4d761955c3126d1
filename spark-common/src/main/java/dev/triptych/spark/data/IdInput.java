package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.FeatureScaling;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.data.IdMap;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.cluster.TreeReduction;
import dev.triptych.spark.ids.IdChunk;
import dev.triptych.spark.ids.IdColumns;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.rdd.Shared;
import dev.triptych.spark.read.InternalRows;
import java.util.Arrays;
import java.util.List;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.storage.StorageLevel;

/** Rows of ID columns, read once and cached in chunks. Internal; owns its cache. */
public final class IdInput implements AutoCloseable {
  final JavaRDD<IdChunk> chunks;
  private final IdChunk.Summary seen;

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
    seen = Caching.orRelease(this::close, () -> summary(reader.columns()));
  }

  private IdChunk.Summary summary(IdColumns columns) {
    IdChunk.Summary all = new IdChunk.Summary();
    Collect.forEach(
        GroupedRdd.mapPartitions(
            chunks, (p, own) -> List.of(IdChunk.Summary.of(own, columns)).iterator()),
        part -> all.merge(part, columns));
    return all;
  }

  public IdChunk.Summary seen() {
    return seen;
  }

  /** Gives each numeric feature about the size of an ID, and centers these ones. */
  public FeatureScaling standardizing(int[] centered) {
    FeatureStatistics features = seen.features();
    FeatureScaling units = FeatureScaling.withoutUnits(features, j -> true);
    double[] factors = new double[features.numFeatures()];
    Arrays.setAll(factors, j -> units == null ? 1 : units.factorOf(j));
    double[] means =
        Arrays.stream(centered)
            .mapToDouble(j -> FeatureStatistics.rounded(1 / factors[j], features.mean(j)))
            .toArray();
    return new FeatureScaling(factors, centered, means);
  }

  IdChunk.Change scaledBy(FeatureScaling scaling) {
    Shared<FeatureScaling> shared =
        new Shared<>(chunks.context(), scaling, scaling.factors().length);
    return block -> block.numFeatures() == 0 ? block : shared.get().apply(block);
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
