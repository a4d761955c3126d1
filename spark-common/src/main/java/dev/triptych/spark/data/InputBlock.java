package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import java.io.Serializable;
import java.util.Arrays;
import java.util.SortedMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Consecutive rows of one input file as they were read. A plain final class, as {@link Summary} is:
 * Spark's Kryo serializer cannot read records.
 */
final class InputBlock implements Serializable {
  final ExampleBlock rows;
  final Summary summary;
  final RowChecksum checksum;

  InputBlock(ExampleBlock rows, Summary summary) {
    this.rows = rows;
    this.summary = summary;
    this.checksum = RowChecksum.of(rows, summary.identity);
    summary.numRows = rows.numRows();
    summary.numEntries = rows.numStored();
    summary.largestLabel =
        IntStream.range(0, rows.numRows()).mapToDouble(rows::label).max().orElse(0);
    summary.numFeatures = Math.max(summary.numFeatures, rows.numFeatures());
  }

  /** Rows that were never in a file. */
  static InputBlock of(ExampleBlock rows, RowChecksum.Identity identity) {
    Summary summary = new Summary("", 0);
    summary.identity = identity;
    return new InputBlock(rows.compressed(), summary);
  }

  /** What the driver has to know of a block, or of consecutive ones. */
  static final class Summary implements Serializable {
    /** Address of the file; empty for rows that come from no file. */
    final String file;

    /** First byte of the part of the file that a task reads. */
    final long start;

    /** Lines, or rows of a table, that were read; some hold no example. */
    long numRecords;

    RowChecksum.Identity identity = RowChecksum.Identity.CONTENT;

    long numRows;
    long numEntries;
    double largestLabel;

    /** Largest feature number named so far, stored or zero. */
    int numFeatures;

    /** The first label 0 or −1 that the task met, if that was in this block, else NaN. */
    double negativeLabel = Double.NaN;

    /** Records of this block before that label. */
    long negativeLabelAt;

    /** Why reading stopped behind these rows; null when it did not. */
    @Nullable String error;

    /** The different labels, ascending; only 0 where rows are not dealt by label. */
    double[] labels = {0};

    /** By label, how many rows have it. */
    long[] labelCounts = {0};

    /** By label, where these rows begin among all sorted rows. */
    long[] labelStarts = {0};

    Summary(String file, long start) {
      this.file = file;
      this.start = start;
    }

    boolean isSameSplit(Summary other) {
      return start == other.start && file.equals(other.file);
    }

    void append(Summary next) {
      if (Double.isNaN(negativeLabel)) {
        negativeLabel = next.negativeLabel;
        negativeLabelAt = numRecords + next.negativeLabelAt;
      }
      numRecords += next.numRecords;
      numRows += next.numRows;
      numEntries += next.numEntries;
      largestLabel = Math.max(largestLabel, next.largestLabel);
      numFeatures = Math.max(numFeatures, next.numFeatures);
      identity = next.identity;
      error = next.error;
    }

    void setLabels(SortedMap<Double, Long> counts) {
      labels = counts.keySet().stream().mapToDouble(Double::doubleValue).toArray();
      labelCounts = counts.values().stream().mapToLong(Long::longValue).toArray();
      labelStarts = new long[labels.length];
    }

    int indexOf(double label) {
      int index = labels.length == 1 ? 0 : Arrays.binarySearch(labels, label + 0.0);
      RowChecksum.requireUnchanged(index >= 0);
      return index;
    }
  }
}
