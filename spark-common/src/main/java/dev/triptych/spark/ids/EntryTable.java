package dev.triptych.spark.ids;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.Id;
import dev.triptych.core.data.IdMap;
import dev.triptych.core.family.fm.EmbeddingTable;
import dev.triptych.core.incremental.IdEntries;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.files.HadoopConf;
import dev.triptych.spark.rdd.ExecutorValue;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.read.InternalRows;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.hadoop.fs.Path;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.unsafe.types.UTF8String;
import org.apache.spark.util.LongAccumulator;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * A learner's {@link IdEntries} as a Parquet table, which never changes. Tasks read and write it,
 * and the driver gets only the entries that it asks for.
 *
 * @param folder null for the table before the first batch
 * @param size as it was written
 */
public record EntryTable(SparkSession spark, @Nullable Path folder, Size size) {
  private static final StructType SCHEMA =
      StructType.fromDDL(
          "`column` INT, id STRING, count BIGINT, lastSeen BIGINT, key BIGINT, state BINARY");
  private static final int COUNT = 2;
  private static final int LAST_SEEN = 3;
  private static final int KEY = 4;
  private static final int STATE = 5;

  /** The entries that one task takes from the driver. */
  private static final int ENTRIES_PER_TASK = 1 << 18;

  /** All IDs of a table, and those of them that have been admitted. */
  public record Size(long numIds, long numAdmitted) {}

  private Dataset<Row> rows() {
    return folder == null
        ? spark.createDataFrame(List.<Row>of(), SCHEMA)
        : spark.read().schema(SCHEMA).option("__globPaths__", false).parquet(folder.toString());
  }

  private Size measure() {
    Row counts = rows().selectExpr("count(*)", "count_if(key >= 0)").first();
    return new Size(counts.getLong(0), counts.getLong(1));
  }

  private void requireSize(long found, long expected) {
    require(
        found == expected,
        "%s: expected %,d IDs, got %,d; restore this table, or roll its batch back",
        folder == null ? "" : folder.getName(),
        expected,
        found);
  }

  private static Id idOf(InternalRow row, Id id) {
    return row.isNullAt(1)
        ? id.setNull(row.getInt(0))
        : id.setText(row.getInt(0), row.getUTF8String(1).getBytes());
  }

  /** Collects the entries that have one of these IDs, or of these ascending keys; a Spark job. */
  public IdEntries find(IdMap ids, long[] keys) {
    IdEntries found = new IdEntries();
    long[] numRead = {0};
    try (ExecutorValue<Tuple2<IdMap, long[]>> asked =
        new ExecutorValue<>(
            spark.sparkContext(), new Tuple2<>(ids, keys), ids.size() + keys.length)) {
      Collect.forEach(
          GroupedRdd.mapPartitions(
              InternalRows.of(rows()),
              (p, own) -> List.of(matches(own, asked.get()._1(), asked.get()._2())).iterator()),
          part -> {
            found.addAll(part._1());
            numRead[0] += part._2();
          });
    }
    requireSize(numRead[0], size.numIds);
    return found;
  }

  private static Tuple2<IdEntries, Long> matches(
      Iterator<InternalRow> rows, IdMap ids, long[] keys) {
    IdEntries found = new IdEntries();
    Id id = new Id();
    long numRead = 0;
    for (; rows.hasNext(); numRead++) {
      InternalRow row = rows.next();
      long key = row.getLong(KEY);
      if (ids.find(idOf(row, id)) >= 0 || Arrays.binarySearch(keys, key) >= 0) {
        int position = found.count(id, row.getLong(COUNT), row.getLong(LAST_SEEN));
        found.admit(position, key, row.getBinary(STATE));
      }
    }
    return new Tuple2<>(found, numRead);
  }

  /**
   * Writes a new table, in which some entries are replaced or added; Spark jobs.
   *
   * @param oldestBatch IDs that were last seen before it are left out
   */
  public Size writeWith(IdEntries changed, long oldestBatch, Path target) {
    int count = changed.counts().size();
    LongAccumulator numWritten = spark.sparkContext().longAccumulator();
    try (ExecutorValue<IdEntries> shared =
        new ExecutorValue<>(spark.sparkContext(), changed, count)) {
      JavaRDD<InternalRow> others =
          InternalRows.of(rows())
              .filter(row -> shared.get().counts().find(idOf(row, new Id())) < 0);
      int numTasks = 1 + count / ENTRIES_PER_TASK;
      JavaRDD<InternalRow> own =
          GroupedRdd.mapPartitions(
              JavaSparkContext.fromSparkContext(spark.sparkContext())
                  .parallelize(List.<Integer>of(), numTasks),
              (task, none) -> rowsOf(shared.get(), task * ENTRIES_PER_TASK));
      JavaRDD<InternalRow> all =
          others
              .union(own)
              .filter(row -> row.getLong(LAST_SEEN) >= oldestBatch)
              .map(
                  row -> {
                    numWritten.add(1);
                    return row;
                  });
      InternalRows.toTable(spark, all, SCHEMA)
          .write()
          .options(HadoopConf.umaskOptions(spark))
          .option("parquet.enable.dictionary", false)
          .parquet(target.toString());
    }
    Size found = new EntryTable(spark, target, size).measure();
    require(
        found.numIds == numWritten.sum(),
        "expected a folder that the driver and all executors share, but it has %,d of the %,d IDs that they wrote; use a URL such as hdfs:///... or a shared mount",
        found.numIds,
        numWritten.sum());
    return found;
  }

  private static Iterator<InternalRow> rowsOf(IdEntries entries, int first) {
    IdMap counts = entries.counts();
    Id id = new Id();
    return IntStream.range(first, Math.min(counts.size(), first + ENTRIES_PER_TASK))
        .<InternalRow>mapToObj(
            k ->
                new GenericInternalRow(
                    new Object[] {
                      counts.keyAt(k, id).column(),
                      UTF8String.fromBytes(id.toText()),
                      counts.numberAt(k),
                      entries.lastSeen(k),
                      entries.key(k),
                      entries.state(k)
                    }))
        .iterator();
  }

  /**
   * Returns the model of a head and the admitted IDs, which no longer needs the table; Spark jobs.
   */
  public Embeddings embeddings(Embeddings.Header header, EmbeddingTable head) {
    requireSize(measure().numIds, size.numIds);
    int width = header.width();
    return Embeddings.of(
        spark,
        header,
        head,
        GroupedRdd.mapPartitions(
            InternalRows.of(rows().where("key >= 0")),
            (p, own) -> Chunks.of(own, all -> piece(all, width))));
  }

  private static EmbeddingTable piece(Iterator<InternalRow> rows, int width) {
    IdMap counts = new IdMap(0);
    float[] weights = new float[EmbeddingRows.pieceSize(width) * width];
    Id id = new Id();
    int end = 0;
    while (end < weights.length && rows.hasNext()) {
      InternalRow row = rows.next();
      counts.setNumber(counts.add(idOf(row, id)), row.getLong(COUNT));
      byte[] state = row.getBinary(STATE);
      for (int slot = 0; slot < width; slot++) {
        weights[end++] = IdEntries.weight(state, slot);
      }
    }
    return new EmbeddingTable(counts, width, Arrays.copyOf(weights, end));
  }
}
