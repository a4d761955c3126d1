package dev.triptych.spark.read;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.Setting;
import dev.triptych.core.data.IndexPermutation;
import java.io.Serializable;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.LongPredicate;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.commons.collections4.iterators.LazyIteratorChain;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.storage.StorageLevel;
import org.jspecify.annotations.Nullable;
import scala.Tuple2;

/**
 * A random split into training and test rows. For files it depends only on the seed and the row
 * numbers, not on the format or on how Spark partitions them.
 *
 * @param share of the rows that are held out, between 0 and 1
 * @param isAlwaysRandom false if a table that is sorted by time holds out its latest rows instead
 */
public record Holdout(double share, long seed, boolean isAlwaysRandom) {
  /** Keeps the split independent of the shuffle that assigns rows to workers. */
  private static final long SEED_OFFSET = 0x5DEECE66DL;

  /** The message for an input, by its name, that differs between two reads. */
  public static final String CHANGED =
      "%s: "
          + Setting.HOLDOUT
          + " expected the same rows on every read, but they changed; train on a copy that nothing writes to";

  public Holdout {
    require(
        share > 0 && share < 1,
        "%s: expected a share between 0 and 1 such as 0.2, got %s",
        Setting.HOLDOUT,
        share);
  }

  public Holdout(double share, long seed) {
    this(share, seed, false);
  }

  /** Tells by its number, counted from 0, whether a row is held out. */
  public interface Rule extends LongPredicate, Serializable {}

  /** The two parts of an input. */
  public record Parts<T>(T training, T test) {}

  /** Returns the rule for an input of this many rows. */
  public Rule rule(long numRows) {
    long numHeldOut = Math.round(share * numRows);
    require(
        numHeldOut > 0 && numHeldOut < numRows,
        "%s %s: expected rows on both sides of the split, but %d of %d would be held out",
        Setting.HOLDOUT,
        share,
        numHeldOut,
        numRows);
    IndexPermutation order = new IndexPermutation(numRows, seed + SEED_OFFSET);
    return row -> order.apply(row) < numHeldOut;
  }

  /**
   * Runs jobs on one version of a table or query, which can change between reads. Its rows stay on
   * the executors' disks until they return. Files are read in place.
   */
  public static <T> T withSnapshot(RawTable table, Function<RawTable, T> jobs) {
    if (table.format() != null) {
      return jobs.apply(table);
    }
    JavaRDD<InternalRow> copy =
        DataFiles.reading(
            table.name(), () -> InternalRows.of(table.records()).map(InternalRow::copy));
    try {
      DataFiles.reading(table.name(), copy.persist(StorageLevel.DISK_ONLY())::count);
      return jobs.apply(withRows(table, copy));
    } finally {
      copy.unpersist(false);
    }
  }

  /**
   * Splits a table, after a Spark job that counts its rows. The parts are disjoint only if both
   * come from the same rows, so a task that reads others fails.
   */
  public Parts<RawTable> split(RawTable table) {
    boolean isOrdered = table.format() != null;
    JavaRDD<InternalRow> source = InternalRows.of(table.rows());
    List<Tuple2<Map<String, Long>, Long>> scans =
        source.mapPartitions(partition -> scan(partition, isOrdered)).collect();
    long[] checksums = scans.stream().mapToLong(Tuple2::_2).toArray();
    String name = table.name();
    JavaRDD<InternalRow> rows =
        source.mapPartitionsWithIndex(
            (p, partition) -> verified(name, partition, isOrdered, checksums[p]), false);
    if (!isOrdered) {
      // The result of a query has no stable row order, so Spark sorts each partition first.
      List<? extends Dataset<Row>> parts =
          withRows(table, rows).records().randomSplitAsList(new double[] {1 - share, share}, seed);
      return new Parts<>(table.withRecords(parts.get(0)), table.withRecords(parts.get(1)));
    }
    TreeMap<String, Long> starts = new TreeMap<>();
    scans.forEach(scan -> starts.putAll(scan._1()));
    long numRows = 0;
    for (Map.Entry<String, Long> split : starts.entrySet()) {
      numRows += split.setValue(numRows);
    }
    Rule rule = rule(numRows);
    long end = numRows;
    Rule inRange = row -> row < end && rule.test(row); // A file that has grown fails its checksum.
    return new Parts<>(
        part(table, rows, starts, inRange, false), part(table, rows, starts, inRange, true));
  }

  /** Returns the number of rows in each split of a partition, and their checksum. */
  private static Iterator<Tuple2<Map<String, Long>, Long>> scan(
      Iterator<InternalRow> rows, boolean isOrdered) {
    long[] checksum = {0};
    RecordCursor cursor = new RecordCursor(true);
    Map<String, Long> counts = new HashMap<>();
    summed(rows, isOrdered, checksum)
        .forEachRemaining(
            row -> {
              cursor.advance();
              counts.put(cursor.split(), cursor.record() + 1);
            });
    return List.of(new Tuple2<>(counts, checksum[0])).iterator();
  }

  private static Iterator<InternalRow> summed(
      Iterator<InternalRow> rows, boolean isOrdered, long[] checksum) {
    return IteratorUtils.transformedIterator(
        rows,
        row -> {
          checksum[0] = (isOrdered ? 31 : 1) * checksum[0] + row.hashCode();
          return row;
        });
  }

  private static Iterator<InternalRow> verified(
      String name, Iterator<InternalRow> rows, boolean isOrdered, long expected) {
    long[] checksum = {0};
    return new LazyIteratorChain<>() {
      @Override
      protected @Nullable Iterator<InternalRow> nextIterator(int count) {
        require(count == 1 || checksum[0] == expected, CHANGED, name);
        return count == 1 ? summed(rows, isOrdered, checksum) : null;
      }
    };
  }

  private static RawTable part(
      RawTable table,
      JavaRDD<InternalRow> rows,
      Map<String, Long> starts,
      Rule rule,
      boolean heldOut) {
    JavaRDD<InternalRow> kept =
        rows.mapPartitions(
            partition -> {
              RecordCursor cursor = new RecordCursor(true);
              return IteratorUtils.filteredIterator(
                  partition,
                  row -> {
                    cursor.advance();
                    return rule.test(starts.getOrDefault(cursor.split(), 0L) + cursor.record())
                        == heldOut;
                  });
            });
    return withRows(table, kept);
  }

  private static RawTable withRows(RawTable table, JavaRDD<InternalRow> rows) {
    return table.withRecords(
        InternalRows.toTable(table.records().sparkSession(), rows, table.records().schema()));
  }
}
