package dev.triptych.core.incremental;

import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.IntToLongFunction;
import java.util.function.LongToIntFunction;
import java.util.stream.IntStream;

/**
 * A bounded random sample of all rows that a learner has seen, by priority sampling (Duffield,
 * Lund, Thorup, Priority sampling for estimation of arbitrary subset sums, 2007). A row is kept if
 * its weight divided by a uniform number exceeds a threshold, and then counts with the larger of
 * weight and threshold. These are stored as binary logarithms plus the age in half-lives, so that
 * fading changes no row. Immutable.
 */
public final class KeptRows {
  public static final KeptRows NONE = new KeptRows(List.of(), 0, Double.NEGATIVE_INFINITY);

  @SuppressWarnings("ArrayRecordComponent")
  private record Row(double label, double weight, double priority, long[] keys, double[] values) {}

  // Those of the latest batch come last.
  private final List<Row> rows;
  private final int numLatest;
  private final double threshold;

  private KeptRows(List<Row> rows, int numLatest, double threshold) {
    this.rows = rows;
    this.numLatest = numLatest;
    this.threshold = threshold;
  }

  /** Returns the number of rows. */
  public int size() {
    return rows.size();
  }

  /** Returns the number of feature values in all rows, or in those of the latest batch. */
  public long numValues(boolean ofAll) {
    return part(ofAll).stream().mapToLong(row -> row.keys.length).sum();
  }

  private List<Row> part(boolean all) {
    return all ? rows : rows.subList(rows.size() - numLatest, rows.size());
  }

  /** Returns true if no row that was offered has been left out. */
  boolean hasAll() {
    return threshold == Double.NEGATIVE_INFINITY;
  }

  double threshold(double age) {
    return Math.pow(2, threshold - age);
  }

  /** Returns the total weight that the rows stand for. */
  double weight(double age) {
    return rows.stream().mapToDouble(row -> weight(row, age)).sum();
  }

  private double weight(Row row, double age) {
    return Math.pow(2, Math.max(row.weight, threshold) - age);
  }

  /** Returns the number of rows that they stand for. */
  double numRepresented() {
    return rows.stream().mapToDouble(row -> Math.pow(2, Math.max(0, threshold - row.weight))).sum();
  }

  /** Returns the rows of a block whose priority exceeds a threshold. */
  public static ExampleBlock draw(ExampleBlock block, double threshold, SplittableRandom random) {
    return block.pick(
        IntStream.range(0, block.numRows())
            .filter(r -> block.weight(r) > threshold * random.nextDouble())
            .toArray());
  }

  /** Adds the rows that {@link #draw} has returned, and raises the threshold to meet the limits. */
  KeptRows plus(
      List<ExampleBlock> drawn,
      IntToLongFunction keyOf,
      double drawnAbove,
      double age,
      int maxRows,
      long maxValues,
      SplittableRandom random) {
    List<Row> added = new ArrayList<>();
    for (ExampleBlock block : drawn) {
      IntStream.range(0, block.numRows())
          .forEach(
              r -> {
                int[] stored =
                    IntStream.range(0, block.rowLength(r))
                        .filter(k -> block.valueAt(r, k) != 0)
                        .toArray();
                double priority = Math.max(block.weight(r), drawnAbove) / (1 - random.nextDouble());
                added.add(
                    new Row(
                        block.label(r),
                        log2(block.weight(r)) + age,
                        log2(priority) + age,
                        Arrays.stream(stored)
                            .mapToLong(k -> keyOf.applyAsLong(block.columnAt(r, k)))
                            .toArray(),
                        Arrays.stream(stored).mapToDouble(k -> block.valueAt(r, k)).toArray()));
              });
    }
    double raised = Math.max(threshold, log2(drawnAbove) + age);
    List<Row> ranked = new ArrayList<>(with(added, raised).rows);
    ranked.sort(Comparator.comparingDouble(Row::priority).reversed());
    long numValues = 0;
    for (int r = 0; r < ranked.size(); r++) {
      numValues += ranked.get(r).keys.length;
      if (r == maxRows || numValues > maxValues) {
        return with(added, ranked.get(r).priority);
      }
    }
    return with(added, raised);
  }

  private KeptRows with(List<Row> added, double raised) {
    List<Row> all = new ArrayList<>(rows);
    all.addAll(added);
    all.removeIf(row -> row.priority <= raised);
    return new KeptRows(
        all, (int) added.stream().filter(row -> row.priority > raised).count(), raised);
  }

  private static double log2(double value) {
    return Math.log(value) / Math.log(2);
  }

  /** Returns the features of all rows, in ascending order. */
  public long[] keys() {
    return features(1);
  }

  /** Returns the features that at least so many rows have, in ascending order. */
  long[] features(int minRows) {
    long[] all = rows.stream().flatMapToLong(row -> Arrays.stream(row.keys)).sorted().toArray();
    return IntStream.rangeClosed(0, all.length - minRows)
        .filter(k -> (k == 0 || all[k - 1] != all[k]) && all[k + minRows - 1] == all[k])
        .mapToLong(k -> all[k])
        .toArray();
  }

  /** Returns the rows with the weights that they stand for, without keys of a negative column. */
  ExampleBlock block(LongToIntFunction columnOf, int numColumns, double age) {
    BlockBuilder block = new BlockBuilder(numColumns);
    for (Row row : rows) {
      int[] columns = new int[row.keys.length];
      double[] values = new double[columns.length];
      int count = 0;
      for (int k = 0; k < columns.length; k++) {
        columns[count] = columnOf.applyAsInt(row.keys[k]);
        values[count] = row.values[k];
        count += columns[count] >= 0 ? 1 : 0;
      }
      block.addSparse(row.label, columns, values, count);
      block.weigh(weight(row, age));
    }
    return block.build();
  }

  /** Writes all rows, or those of the latest batch. */
  public void writeTo(StateWriter out, boolean all) throws IOException {
    out.putDouble(threshold).putInt(part(all).size());
    for (Row row : part(all)) {
      out.putDouble(row.label).putDouble(row.weight).putDouble(row.priority).putVector(row.values);
      for (long key : row.keys) {
        out.putLong(key);
      }
    }
    out.finish();
  }

  /** Returns these rows followed by those that {@link #writeTo} wrote, less the evicted ones. */
  public KeptRows followedBy(StateReader in) throws IOException {
    double raised = in.readDouble();
    List<Row> added = new ArrayList<>();
    for (int left = in.readCount(Integer.MAX_VALUE); left > 0; left--) {
      double label = in.readDouble();
      double weight = in.readDouble();
      double priority = in.readDouble();
      double[] values = in.readVector(1 << 24);
      long[] keys = new long[values.length];
      for (int k = 0; k < keys.length; k++) {
        keys[k] = in.readLong();
      }
      added.add(new Row(label, weight, priority, keys, values));
    }
    in.finish();
    return with(added, raised);
  }
}
