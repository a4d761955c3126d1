package dev.triptych.spark.read;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.IndexPermutation;
import java.io.Serializable;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.LongPredicate;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;

/**
 * A random split into training and test rows. For files it depends only on the seed and the row
 * numbers, not on the format or on how Spark partitions them.
 *
 * @param share of the rows that are held out, between 0 and 1
 */
public record Holdout(double share, long seed) {
  /** Keeps the split independent of the shuffle that assigns rows to workers. */
  private static final long SEED_OFFSET = 0x5DEECE66DL;

  public Holdout {
    require(
        share > 0 && share < 1,
        "--holdout: expected a share between 0 and 1 such as 0.2, got %s",
        share);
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
        "--holdout %s: expected rows on both sides of the split, but %d of %d would be held out",
        share,
        numHeldOut,
        numRows);
    IndexPermutation order = new IndexPermutation(numRows, seed + SEED_OFFSET);
    return row -> order.apply(row) < numHeldOut;
  }

  /** Splits a table. Runs a Spark job that counts the rows of files. */
  public Parts<RawTable> split(RawTable table) {
    Dataset<Row> all = table.rows();
    if (table.format() == null) {
      // The result of a query has no stable row order, so Spark sorts each partition first.
      List<? extends Dataset<Row>> parts =
          all.randomSplitAsList(new double[] {1 - share, share}, seed);
      return new Parts<>(table.withRecords(parts.get(0)), table.withRecords(parts.get(1)));
    }
    JavaRDD<InternalRow> rows = InternalRows.of(all);
    TreeMap<String, Long> starts = new TreeMap<>();
    rows.mapPartitions(Holdout::countBySplit).collect().forEach(starts::putAll);
    long numRows = 0;
    for (Map.Entry<String, Long> split : starts.entrySet()) {
      numRows += split.setValue(numRows);
    }
    Rule rule = rule(numRows);
    return new Parts<>(
        part(table, rows, starts, rule, false), part(table, rows, starts, rule, true));
  }

  private static Iterator<Map<String, Long>> countBySplit(Iterator<InternalRow> rows) {
    RecordCursor cursor = new RecordCursor(true);
    Map<String, Long> counts = new HashMap<>();
    rows.forEachRemaining(
        row -> {
          cursor.advance();
          counts.put(cursor.split(), cursor.record() + 1);
        });
    return List.of(counts).iterator();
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
                    return rule.test(
                            Objects.requireNonNull(starts.get(cursor.split())) + cursor.record())
                        == heldOut;
                  });
            });
    return table.withRecords(
        InternalRows.toTable(table.records().sparkSession(), kept, table.records().schema()));
  }
}
