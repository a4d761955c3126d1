package dev.triptych.spark.table;

import dev.triptych.spark.read.RecordCursor;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.DoubleStream;

/** A uniform sample of a table's rows, of bounded size: their plain numbers and their label. */
final class LabeledSample implements Serializable {
  private static final int MAX_ROWS = 10_000;
  private static final int MAX_CELLS = 200_000;

  /** The label's column, or -1 if no rows are sampled. */
  final int label;

  private final int capacity;
  private final List<Entry> rows = new ArrayList<>();
  private long maxRank = Long.MAX_VALUE;

  /** A class, because Kryo cannot read records. */
  static final class Entry implements Serializable {
    /** By column; NaN for any other cell. */
    final double[] numbers;

    /** Empty unless the label was read as text. */
    final String labelText;

    private final long rank;

    private Entry(double[] numbers, String labelText, long rank) {
      this.numbers = numbers;
      this.labelText = labelText;
      this.rank = rank;
    }
  }

  LabeledSample(int label, int width) {
    this.label = label;
    this.capacity = Math.max(1, Math.min(MAX_ROWS, MAX_CELLS / width));
  }

  void add(RecordCursor at, double[] numbers, Supplier<String> labelText) {
    long rank = new SplittableRandom(((long) at.split().hashCode() << 32) + at.record()).nextLong();
    if (rank <= maxRank) {
      rows.add(new Entry(numbers, labelText.get(), rank));
      if (rows.size() > 2 * capacity) {
        trim();
      }
    }
  }

  void merge(LabeledSample other) {
    rows.addAll(other.rows);
    trim();
  }

  List<Entry> rows() {
    return rows;
  }

  DoubleStream numbers(int c) {
    return rows.stream().mapToDouble(row -> row.numbers[c]).filter(Double::isFinite);
  }

  /** Keeps the rows with the lowest random ranks. */
  private void trim() {
    rows.sort(Comparator.comparingLong(entry -> entry.rank));
    if (rows.size() > capacity) {
      rows.subList(capacity, rows.size()).clear();
      maxRank = rows.get(capacity - 1).rank;
    }
  }
}
