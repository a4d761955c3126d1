package dev.triptych.spark.read;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.ExampleGenerator;
import java.io.Serializable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.commons.collections4.IteratorUtils;
import org.apache.spark.Partition;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.rdd.PartitionCoalescer;
import org.apache.spark.rdd.PartitionGroup;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.catalyst.expressions.GenericInternalRow;
import org.apache.spark.sql.catalyst.expressions.UnsafeRow;
import org.apache.spark.unsafe.types.UTF8String;
import org.jspecify.annotations.Nullable;
import scala.Option;

/**
 * Limits how much of an input is loaded. A survey reads raw records for a bounded time, and the
 * records that it reached are thinned at random. The sample is uniform if it reached them all.
 *
 * @param maxValues approximate number of values to keep, counting 8 bytes of a raw record as one
 * @param maxScan duration of the survey, which also bounds each later scan of the sample
 */
public record RowLimit(double maxValues, Duration maxScan, long seed) {
  /** Loads every row, without a survey. */
  public static final RowLimit NONE = new RowLimit(Double.POSITIVE_INFINITY, Duration.ZERO, 0);

  private static final int MIN_ROWS = 1000;
  private static final int MAX_PARTITIONS_PER_SLOT = 1000;
  private static final double MIN_SCAN_SHARE_OF_TASK = 0.25;

  /** Receives the description of a sample and, if it is known, its share of the rows. */
  public interface Listener {
    void sampled(String description, @Nullable Double share);
  }

  /** Returns a smaller limit, such as for a test set. */
  public RowLimit times(double share) {
    return new RowLimit(
        maxValues * share, maxScan.multipliedBy((long) (100 * share)).dividedBy(100), seed);
  }

  /** Returns how many generated rows to keep. */
  public long apply(ExampleGenerator generator, long numRows, Listener listener) {
    if (Double.isInfinite(maxValues) || numRows <= MIN_ROWS) {
      return numRows;
    }
    ExampleBlock head = generator.rows(0, 16);
    // Dense values need no indices.
    double valuesPerRow = 1 + (head.isDense() ? 0.5 : 1) * head.numStored() / head.numRows();
    long kept = (long) Math.min((double) numRows, Math.max(MIN_ROWS, maxValues / valuesPerRow));
    if (kept < numRows) {
      String description =
          String.format(Locale.ROOT, "the first %,d of %,d generated rows", kept, numRows);
      listener.sampled(description, (double) kept / (double) numRows);
    }
    return kept;
  }

  /** Samples a table; the listener is told if any rows are left out. */
  public RawTable apply(RawTable table, Listener listener) {
    return table.withRecords(sample(table.records(), true, listener));
  }

  /** Samples the lines of text files. */
  public Dataset<Row> apply(Dataset<Row> lines, Listener listener) {
    return sample(lines, false, listener);
  }

  /** A record that is left out becomes blank, so that error messages keep their line numbers. */
  private Dataset<Row> sample(Dataset<Row> records, boolean hasStatus, Listener listener) {
    if (Double.isInfinite(maxValues)) {
      return records;
    }
    JavaRDD<InternalRow> all = InternalRows.of(records);
    int slots = all.context().defaultParallelism();
    List<Integer> order =
        new ArrayList<>(IntStream.range(0, all.getNumPartitions()).boxed().toList());
    Collections.shuffle(order, new Random(seed));
    List<Integer> surveyed =
        order.subList(0, Math.min(order.size(), MAX_PARTITIONS_PER_SLOT * slots));
    List<Scan> scans = survey(partitions(all, surveyed), slots, hasStatus);

    long numRows = scans.stream().mapToLong(scan -> scan.numRows).sum();
    double numValues = scans.stream().mapToDouble(scan -> scan.numValues).sum();
    double share = Math.max(maxValues / numValues, (double) MIN_ROWS / (double) numRows);
    boolean isComplete =
        scans.size() == order.size() && scans.stream().allMatch(scan -> scan.isComplete);
    if (isComplete && share >= 1) {
      return records;
    }
    TreeMap<Integer, Long> lengths = new TreeMap<>();
    for (int k = 0; k < scans.size(); k++) {
      if (scans.get(k).numRecords > 0) {
        lengths.put(surveyed.get(k), scans.get(k).numRecords);
      }
    }
    double numKept = Math.min(1, share) * (double) numRows;
    double perPartition =
        scans.stream()
            .filter(scan -> scan.isComplete)
            .mapToLong(scan -> scan.numRows)
            .average()
            .orElse(0);
    double numInInput = Math.max((double) numRows, perPartition * order.size());
    listener.sampled(
        isComplete
            ? String.format(
                Locale.ROOT, "about %,.0f of %,d rows, drawn at random", numKept, numRows)
            : String.format(
                Locale.ROOT,
                "about %,.0f rows from the start of %d of the input's %d partitions, which is biased if the input is sorted",
                numKept,
                lengths.size(),
                order.size()),
        perPartition > 0 ? Double.valueOf(numKept / numInInput) : null);
    return InternalRows.toTable(
        records.sparkSession(),
        thin(
            partitions(all, List.copyOf(lengths.keySet())),
            lengths.values().stream().mapToLong(Long::longValue).toArray(),
            share,
            seed,
            records.schema().size()),
        records.schema().asNullable());
  }

  private static JavaRDD<InternalRow> partitions(JavaRDD<InternalRow> all, List<Integer> chosen) {
    Option<PartitionCoalescer> selection = Option.apply(new Selection(List.copyOf(chosen)));
    return all.rdd().coalesce(Math.max(1, chosen.size()), false, selection, null).toJavaRDD();
  }

  /** Keeps some partitions, in the given order. */
  private record Selection(List<Integer> chosen) implements PartitionCoalescer, Serializable {
    @Override
    public PartitionGroup[] coalesce(int maxPartitions, RDD<?> parent) {
      return chosen.stream()
          .map(
              index -> {
                Partition partition = parent.partitions()[index];
                PartitionGroup group =
                    new PartitionGroup(parent.preferredLocations(partition).headOption());
                group.partitions().addOne(partition);
                return group;
              })
          .toArray(PartitionGroup[]::new);
    }
  }

  private List<Scan> survey(JavaRDD<InternalRow> rows, int slots, boolean hasStatus) {
    long deadline = System.currentTimeMillis() + maxScan.toMillis();
    double share =
        Math.max(MIN_SCAN_SHARE_OF_TASK, (double) slots / Math.max(1, rows.getNumPartitions()));
    long taskMillis = (long) (Math.min(1, share) * (double) maxScan.toMillis());
    return rows.mapPartitionsWithIndex(
            (index, records) -> {
              Scan scan = new Scan();
              long now = System.currentTimeMillis();
              if (now < deadline || index < slots) {
                scan.read(records, hasStatus, Math.min(deadline, now + taskMillis));
              }
              return List.of(scan).iterator();
            },
            false)
        .collect();
  }

  private static JavaRDD<InternalRow> thin(
      JavaRDD<InternalRow> rows, long[] lengths, double share, long seed, int numFields) {
    return rows.mapPartitionsWithIndex(
        (index, records) -> {
          Object[] fields = new Object[numFields];
          fields[numFields - 1] = UTF8String.EMPTY_UTF8;
          InternalRow blank = new GenericInternalRow(fields);
          SplittableRandom random =
              new SplittableRandom(new SplittableRandom(seed).nextLong() + index);
          return IteratorUtils.transformedIterator(
              IteratorUtils.boundedIterator(records, lengths[index]),
              row -> random.nextDouble() < share ? row : blank);
        },
        false);
  }

  /** What the survey read of one partition. A class, because Kryo cannot serialize records. */
  private static final class Scan implements Serializable {
    private static final long serialVersionUID = 1L;

    long numRecords;
    long numRows;
    double numValues;
    boolean isComplete;

    void read(Iterator<InternalRow> records, boolean hasStatus, long endMillis) {
      try {
        while (records.hasNext()) {
          if (numRecords >= MIN_ROWS && System.currentTimeMillis() > endMillis) {
            return;
          }
          InternalRow row = records.next();
          numRecords++;
          numRows += !hasStatus || row.isNullAt(row.numFields() - 1) ? 1 : 0;
          numValues += row instanceof UnsafeRow raw ? raw.getSizeInBytes() / 8.0 : row.numFields();
        }
        isComplete = true;
      } catch (Exception e) { // Spark throws checked exceptions that it does not declare.
        ReadFailure.throwIfUnreadable(e);
        throw e;
      }
    }
  }
}
