package dev.triptych.spark.data;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.LabelRule;
import dev.triptych.spark.cluster.Collect;
import dev.triptych.spark.data.InputBlock.Summary;
import dev.triptych.spark.rdd.GroupedRdd;
import dev.triptych.spark.read.ReadFailure;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.function.Function2;
import org.apache.spark.rdd.DeterministicLevel;
import org.jspecify.annotations.Nullable;

/**
 * What the driver knows about the blocks that were read: how many rows, and in which order.
 *
 * @param partitions summaries by partition and place in it
 * @param ordered all of them in the order of files and rows, however the files were split
 * @param rowsPerLabel ascending by label; all rows where these are not dealt by label
 * @param checksums by partition
 * @param isOrdered whether a recomputed partition has its rows in the same order
 */
@SuppressWarnings("ArrayRecordComponent")
record InputIndex(
    List<List<Summary>> partitions,
    List<Summary> ordered,
    long[] rowsPerLabel,
    List<RowChecksum> checksums,
    boolean isOrdered,
    long numBytes)
    implements Serializable {

  /**
   * Goes through all blocks once, which is what reads the files.
   *
   * @param byLabel whether rows will be dealt by label
   * @throws InvalidInputException for the first bad record, or if there are no rows
   */
  static InputIndex of(Input input, boolean byLabel) {
    return of(input, input.blocks(), byLabel);
  }

  /** The same through a view of the input's blocks. */
  static InputIndex of(Input input, JavaRDD<InputBlock> blocks, boolean byLabel) {
    InputIndex index = ReadFailure.unwrapped(() -> scan(blocks, byLabel, null));
    requireGood(input, index.ordered);
    return index;
  }

  /**
   * Indexes the blocks without validation. The same job fills an empty summary, if there is one.
   */
  static InputIndex scan(
      JavaRDD<InputBlock> blocks, boolean byLabel, @Nullable RowSummary summary) {
    // In local mode, shuffle output is always fetched in the same order.
    boolean isOrdered =
        blocks.context().isLocal()
            || blocks.rdd().outputDeterministicLevel().equals(DeterministicLevel.DETERMINATE());
    // Each task deserializes its own copy of the empty summary.
    List<PartitionScan> scans =
        Collect.toList(
            blocks.mapPartitions(
                each -> List.of(new PartitionScan(each, byLabel, isOrdered, summary)).iterator()));
    if (summary != null) {
      scans.forEach(scan -> summary.merge(Objects.requireNonNull(scan.summary)));
    }
    List<Summary> ordered =
        scans.stream()
            .flatMap(scan -> scan.splits.stream())
            .sorted(Comparator.comparing((Summary s) -> s.file).thenComparingLong(s -> s.start))
            .toList();
    return new InputIndex(
        scans.stream().map(scan -> scan.splits).toList(),
        ordered,
        sortByLabel(ordered),
        scans.stream().map(scan -> scan.checksum).toList(),
        isOrdered,
        scans.stream().mapToLong(scan -> scan.numBytes).sum());
  }

  /** Maps each partition together with its rows' numbers. A task fails if its rows have changed. */
  <T> JavaRDD<T> mapNumbered(
      JavaRDD<InputBlock> blocks,
      Function2<Iterator<ExampleBlock>, RowNumbers, Iterator<T>> function) {
    RowChecksum.Match match = isOrdered ? RowChecksum.Match.ORDER : RowChecksum.Match.CONTENT;
    GroupedRdd.Reader<InputBlock, T> reader =
        (p, members) -> {
          Iterable<ExampleBlock> rows =
              () -> checksums.get(p).verify(members.get(0).iterator(), match);
          List<Summary> splits = partitions.get(p);
          RowNumbers numbers =
              isOrdered || splits.isEmpty()
                  ? RowNumbers.inReadOrder(splits)
                  : RowNumbers.inHashOrder(splits.get(0), rows.iterator());
          return function.call(rows.iterator(), numbers);
        };
    return new GroupedRdd<>(blocks, GroupedRdd.consecutive(partitions.size(), 1), reader, List.of())
        .toJavaRDD();
  }

  long[] rowsPerPartition() {
    return checksums.stream().mapToLong(checksum -> checksum.numRows).toArray();
  }

  long numRows() {
    return ordered.stream().mapToLong(s -> s.numRows).sum();
  }

  long numEntries() {
    return ordered.stream().mapToLong(s -> s.numEntries).sum();
  }

  /** Largest feature number that any block names. */
  int numFeatures() {
    return ordered.stream().mapToInt(s -> s.numFeatures).max().orElse(0);
  }

  /** All files could be read, and each calls the negative class either 0 or −1. */
  private static void requireGood(Input input, List<Summary> ordered) {
    String file = "";
    long before = 0;
    double negative = Double.NaN;
    for (Summary s : ordered) {
      if (!s.file.equals(file)) {
        file = s.file;
        before = 0;
        negative = Double.NaN;
      }
      if (!Double.isNaN(s.negativeLabel) && s.negativeLabel != negative) {
        if (!Double.isNaN(negative)) {
          String place = input.place(file, before + s.negativeLabelAt + 1);
          throw InvalidInputException.at(
              place + ": " + input.labelField(),
              LabelRule.Reader.MIXED,
              s.negativeLabel == 0 ? "0" : "-1");
        }
        negative = s.negativeLabel;
      }
      before += s.numRecords;
      if (s.error != null) {
        String place = input.place(file, before + 1);
        throw new InvalidInputException(place + ": " + s.error);
      }
    }
    require(
        !ordered.stream().allMatch(s -> s.numRows == 0), "%s: no examples (empty)", input.name());
  }

  /**
   * Sets where each block's rows begin if all rows are sorted by label, those of one label in their
   * order.
   *
   * @return the number of rows of each label, ascending by label
   */
  private static long[] sortByLabel(List<Summary> ordered) {
    TreeMap<Double, Long> totals = new TreeMap<>();
    for (Summary s : ordered) {
      for (int k = 0; k < s.labels.length; k++) {
        totals.merge(s.labels[k], s.labelCounts[k], Long::sum);
      }
    }
    Map<Double, Long> next = new HashMap<>();
    long start = 0;
    for (Map.Entry<Double, Long> label : totals.entrySet()) {
      next.put(label.getKey(), start);
      start += label.getValue();
    }
    for (Summary s : ordered) {
      for (int k = 0; k < s.labels.length; k++) {
        long count = s.labelCounts[k];
        s.labelStarts[k] = next.merge(s.labels[k], count, Long::sum) - count;
      }
    }
    return totals.values().stream().mapToLong(Long::longValue).toArray();
  }

  /**
   * What the first pass reports about one input partition. Its size does not grow with the blocks.
   */
  static final class PartitionScan implements Serializable {
    private static final long serialVersionUID = 1L;

    /** One for each file split, or one in all if the rows have no repeatable order. */
    final List<Summary> splits = new ArrayList<>();

    final RowChecksum checksum = new RowChecksum();
    final @Nullable RowSummary summary;
    long numBytes;

    /** Reads the blocks, and adds them to the summary if there is one. */
    PartitionScan(
        Iterator<InputBlock> blocks,
        boolean byLabel,
        boolean isOrdered,
        @Nullable RowSummary summary) {
      this.summary = summary;
      List<TreeMap<Double, Long>> labels = new ArrayList<>();
      while (blocks.hasNext()) {
        InputBlock block = blocks.next();
        Summary next = block.summary;
        if (splits.isEmpty() || (isOrdered && !splits.get(splits.size() - 1).isSameSplit(next))) {
          splits.add(new Summary(next.file, next.start));
          labels.add(new TreeMap<>());
        }
        splits.get(splits.size() - 1).append(next);
        count(block.rows, byLabel, labels.get(labels.size() - 1));
        checksum.append(block.checksum);
        numBytes += block.rows.numBytes();
        if (summary != null) {
          summary.add(block.rows, true);
        }
      }
      for (int s = 0; s < splits.size(); s++) {
        splits.get(s).setLabels(labels.get(s));
      }
    }

    private static void count(ExampleBlock rows, boolean byLabel, Map<Double, Long> counts) {
      if (!byLabel) {
        counts.merge(0.0, (long) rows.numRows(), Long::sum);
        return;
      }
      for (int r = 0; r < rows.numRows(); r++) {
        counts.merge(rows.label(r) + 0.0, 1L, Long::sum); // Turns -0.0 into 0.0.
      }
    }
  }
}
