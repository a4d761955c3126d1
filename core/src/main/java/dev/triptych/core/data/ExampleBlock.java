package dev.triptych.core.data;

import java.io.Serializable;
import java.util.List;
import java.util.Objects;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A block of labelled examples x_1..x_n in R^d, immutable once built: either CSR rows (with
 * implicit ones when every stored value is 1) or dense row-major; each example may have a weight.
 * The arrays are not copied; callers hand them over.
 *
 * <p>Thread-safe by immutability. A plain final class, not a record: Spark's Kryo serializer cannot
 * read records.
 */
public final class ExampleBlock implements Serializable {

  /** What one block can store: the longest array that every JVM allocates. */
  public static final int MAX_ENTRIES = Integer.MAX_VALUE - 8;

  // Rows whose scores and gradients are taken together: a tile of dense ones stays in the cache.
  private static final int LEAST_TILE = 8;
  private static final int MOST_TILE = 256;
  private static final int TILE_ENTRIES = 1 << 14;

  private final int numFeatures;
  private final double[] labels;
  // Of the examples; null: all ones.
  private final double @Nullable [] exampleWeights;
  // At least one of the two is present.
  private final @Nullable RowStorage byRow;
  private final @Nullable SparseColumns byColumn;

  /** Shapes and order are known to be right; nothing is looked at. */
  ExampleBlock(double[] labels, double @Nullable [] exampleWeights, RowStorage rows) {
    this(rows.numFeatures, labels, exampleWeights, rows, null);
  }

  private ExampleBlock(
      int numFeatures,
      double[] labels,
      double @Nullable [] exampleWeights,
      @Nullable RowStorage byRow,
      @Nullable SparseColumns byColumn) {
    this.numFeatures = numFeatures;
    this.labels = labels;
    this.exampleWeights = exampleWeights;
    this.byRow = byRow;
    this.byColumn = byColumn;
  }

  RowStorage rows() {
    return byRow != null ? byRow : Objects.requireNonNull(byColumn).rows();
  }

  ExampleBlock withRows(RowStorage rows) {
    return new ExampleBlock(labels, exampleWeights, rows);
  }

  /**
   * CSR block.
   *
   * @param rowOffsets n+1 ascending positions into {@code columnIndices}, the first 0
   * @param columnIndices 0-based, ascending within a row, each below {@code numFeatures}
   * @param values one per column index; {@code null} or all ones means implicit ones
   * @throws IllegalArgumentException if the shapes disagree or an index is out of range
   */
  public static ExampleBlock sparse(
      int numFeatures,
      double[] labels,
      int[] rowOffsets,
      int[] columnIndices,
      double @Nullable [] values) {
    require(
        values == null || values.length == columnIndices.length,
        "values and columnIndices differ in length");
    StoredValues stored = StoredValues.of(StoredValues.unlessOnes(values));
    return new ExampleBlock(
        labels,
        null,
        RowStorage.sparse(labels.length, numFeatures, rowOffsets, columnIndices, stored));
  }

  /**
   * Dense row-major block.
   *
   * @param values n*d numbers, row after row
   * @throws IllegalArgumentException if the shapes disagree
   */
  public static ExampleBlock dense(int numFeatures, double[] labels, double[] values) {
    require(
        values.length == (long) labels.length * numFeatures,
        "values must hold numRows * numFeatures numbers");
    return new ExampleBlock(
        labels,
        null,
        new RowStorage(labels.length, numFeatures, null, null, StoredValues.of(values)));
  }

  /**
   * The same examples with weights c_i, in loss and gradient factors of their examples. For means
   * to be means over n examples, c_i has to have mean 1 over a training set.
   *
   * @param newWeights one per row, finite and not negative; {@code null} or all ones means none
   * @throws IllegalArgumentException if there are more or fewer, or one is negative or not finite
   */
  public ExampleBlock withWeights(double @Nullable [] newWeights) {
    if (newWeights != null) {
      require(newWeights.length == labels.length, "one weight per example is needed");
      for (double weight : newWeights) {
        require(
            weight >= 0 && weight <= Double.MAX_VALUE, "weights must be finite and not negative");
      }
    }
    return new ExampleBlock(
        numFeatures, labels, StoredValues.unlessOnes(newWeights), byRow, byColumn);
  }

  /** The same examples with every weight c_i multiplied by {@code factor}. */
  public ExampleBlock scaleWeights(double factor) {
    double[] scaled = new double[labels.length];
    for (int r = 0; r < scaled.length; r++) {
      scaled[r] = factor * weight(r);
    }
    return withWeights(scaled);
  }

  /**
   * The same examples with other labels.
   *
   * @throws IllegalArgumentException if there are more or fewer
   */
  public ExampleBlock withLabels(double[] newLabels) {
    require(newLabels.length == labels.length, "one label per example is needed");
    return new ExampleBlock(numFeatures, newLabels, exampleWeights, byRow, byColumn);
  }

  /** No rows, {@code numFeatures} columns. */
  public static ExampleBlock empty(int numFeatures) {
    return sparse(numFeatures, new double[0], new int[] {0}, new int[0], null);
  }

  /**
   * The rows of all blocks, in order. All blocks must have the same number of features and the same
   * layout.
   */
  public static ExampleBlock concat(List<ExampleBlock> blocks) {
    require(!blocks.isEmpty(), "no blocks");
    return blocks.size() == 1 ? blocks.get(0) : BlockTransforms.concat(blocks, false);
  }

  /**
   * Like {@link #concat}, but {@linkplain #compressed compressed} values stay so where possible.
   */
  public static ExampleBlock concatEncoded(List<ExampleBlock> blocks) {
    return blocks.size() == 1 ? blocks.get(0) : BlockTransforms.concat(blocks, true);
  }

  /**
   * Row {@code rowOf[i]} of block {@code sourceOf[i]}, for each i in order: rows picked from many
   * blocks in one copy.
   *
   * @param dense layout of the result; needs numRows * numFeatures numbers then
   * @throws ArithmeticException if there are more than {@link #MAX_ENTRIES} entries
   */
  public static ExampleBlock gather(
      int numFeatures, List<ExampleBlock> sources, int[] sourceOf, int[] rowOf, boolean dense) {
    return BlockTransforms.gather(numFeatures, sources, sourceOf, rowOf, dense, false);
  }

  /**
   * Like {@link #gather}, but {@linkplain #compressed compressed} values stay so where possible.
   */
  public static ExampleBlock gatherEncoded(
      int numFeatures, List<ExampleBlock> sources, int[] sourceOf, int[] rowOf, boolean dense) {
    return BlockTransforms.gather(numFeatures, sources, sourceOf, rowOf, dense, true);
  }

  /** The same examples with all their zeros. */
  public ExampleBlock toDense() {
    return withLayout(numFeatures, true);
  }

  /** Returns the same examples, dense if more than half of all values are stored. */
  public ExampleBlock denseIfFull() {
    return 2 * numStored() > (long) numRows() * numFeatures ? toDense() : this;
  }

  /** Some rows, in this order and the same layout. */
  public ExampleBlock pick(int[] rows) {
    return gather(numFeatures, List.of(this), new int[rows.length], rows, isDense());
  }

  public int numRows() {
    return labels.length;
  }

  public int numFeatures() {
    return numFeatures;
  }

  /** Stored entries: CSR entries, or n*d for a dense block. */
  public long numStored() {
    return byColumn != null ? byColumn.numEntries : rows().start(labels.length);
  }

  public boolean isDense() {
    return byRow != null && byRow.columns == null;
  }

  public boolean hasImplicitOnes() {
    return byColumn != null ? byColumn.hasOnlyOnes : rows().values.areOnes();
  }

  public double label(int row) {
    return labels[row];
  }

  /** c_i, the weight of an example; 1 where none were given. */
  public double weight(int row) {
    return exampleWeights == null ? 1 : exampleWeights[row];
  }

  public boolean hasWeights() {
    return exampleWeights != null;
  }

  /** Score of a row: w·x. {@code weights} may be longer than {@code numFeatures}. */
  public double dot(int row, double[] weights) {
    return RowKernels.dot(rows(), row, weights);
  }

  /**
   * Scores of the rows from..to: {@code scores[k]} ← w·x of row {@code from + k}. {@code weights}
   * may be longer than {@code numFeatures}.
   */
  public void scores(int from, int to, double[] weights, double[] scores) {
    ColumnSlab slab = byColumn == null ? null : byColumn.slab(from, to);
    if (slab != null) {
      slab.scores(weights, scores);
    } else {
      RowKernels.scores(rows(), from, to, weights, scores);
    }
  }

  /** target += Σ_k scales[k] * x of row {@code from + k}, over the rows from..to. */
  public void addRows(int from, int to, double[] scales, double[] target) {
    ColumnSlab slab = byColumn == null ? null : byColumn.slab(from, to);
    if (slab != null) {
      slab.addRows(scales, target);
    } else {
      RowKernels.addRows(rows(), from, to, scales, target);
    }
  }

  /** Like {@link #addRows}, with the squares of the values. */
  public void addSquaredRows(int from, int to, double[] scales, double[] target) {
    ColumnSlab slab = byColumn == null ? null : byColumn.slab(from, to);
    if (slab != null) {
      slab.forEach(0, (row, column, value) -> target[column] += scales[row] * value * value);
      return;
    }
    RowKernels.addSquaredRows(rows(), from, to, scales, target);
  }

  /** target += scale * x. {@code target} may be longer than {@code numFeatures}. */
  public void addRow(int row, double scale, double[] target) {
    RowKernels.addRow(rows(), row, scale, target);
  }

  /**
   * Products of a row with a matrix: into[at + p] += Σ_j x_j weights[j·width + p] for p &lt; width.
   */
  public void addProducts(int row, double[] weights, int width, double[] into, int at) {
    RowKernels.addProducts(rows(), row, weights, width, into, at);
  }

  /** The transposed of {@link #addProducts}: target[j·width + p] += x_j factors[at + p]. */
  public void addOuter(int row, double[] factors, int at, int width, double[] target) {
    RowKernels.addOuter(rows(), row, factors, at, width, target);
  }

  /**
   * Adds a copy in column order, which speeds up {@link #scores} and {@link #addRows} on wide data.
   */
  public ExampleBlock withColumnOrder() {
    return isDense()
        ? this
        : new ExampleBlock(numFeatures, labels, exampleWeights, rows(), new SparseColumns(rows()));
  }

  /** Like {@link #withColumnOrder}, but drops the rows: access to them is slow afterward. */
  public ExampleBlock toColumnOrder() {
    return isDense()
        ? this
        : new ExampleBlock(numFeatures, labels, exampleWeights, null, new SparseColumns(rows()));
  }

  /** Returns the same examples with sparse values in the smallest lossless encoding. */
  public ExampleBlock compressed() {
    return byRow == null || isDense()
        ? this
        : withRows(byRow.withValues(byRow.values.compressed()));
  }

  /** Returns the same examples, dense or sparse, with at least as many features. */
  public ExampleBlock withLayout(int width, boolean dense) {
    require(width >= numFeatures, "a block cannot lose features");
    if (width == numFeatures && dense == isDense()) {
      return this;
    }
    if (dense || isDense()) {
      return gather(
          width, List.of(this), new int[numRows()], IntStream.range(0, numRows()).toArray(), dense);
    }
    RowStorage rows = rows();
    return withRows(new RowStorage(rows.numRows, width, rows.offsets, rows.columns, rows.values));
  }

  /** Returns the size of the block's arrays. */
  public long numBytes() {
    return (hasWeights() ? 2L : 1L) * Double.BYTES * labels.length
        + (byRow == null ? 0 : byRow.numBytes())
        + (byColumn == null ? 0 : byColumn.numBytes());
  }

  /** Returns a 64-bit hash of a row's label, weight and non-zero entries, whatever the layout. */
  public long rowHash(int row) {
    return IndexPermutation.mix(
        IndexPermutation.mix(Double.doubleToRawLongBits(labels[row]))
            + Double.doubleToRawLongBits(weight(row))
            + featureHash(row));
  }

  /** The same of the non-zero entries alone. */
  public long featureHash(int row) {
    RowStorage rows = rows();
    long hash = 0;
    int start = rows.start(row);
    for (int k = 0, length = rows.length(row); k < length; k++) {
      double value = rows.values.get(start + k);
      hash += value == 0 ? 0 : valueHash(rows.columns == null ? k : rows.columns[start + k], value);
    }
    return hash;
  }

  static long valueHash(long column, double value) {
    return IndexPermutation.mix(
        Double.doubleToRawLongBits(value) + (column + 1) * 0x9E3779B97F4A7C15L);
  }

  /** How many successive rows {@link #scores} and {@link #addRows} like best in a pass over all. */
  public int rowsAtOnce() {
    return byColumn != null
        ? SparseColumns.ROWS_PER_SLAB
        : Math.max(LEAST_TILE, Math.min(MOST_TILE, TILE_ENTRIES / Math.max(1, numFeatures)));
  }

  /** Number of stored entries of a row. */
  public int rowLength(int row) {
    return rows().length(row);
  }

  /** Column of the k-th stored entry of a row. */
  public int columnAt(int row, int k) {
    return rows().column(row, k);
  }

  /** Value of the k-th stored entry of a row. */
  public double valueAt(int row, int k) {
    RowStorage rows = rows();
    return rows.values.get(rows.start(row) + k);
  }

  /** Copies the stored entries of a row to the start of two arrays. */
  public void copyRow(int row, int[] columns, double[] values) {
    rows().copyRow(row, columns, values, 0);
  }

  /** Copies the entries of the rows {@code rows[from..to)}, one after the other, as float32. */
  public void copyRows(int[] rows, int from, int to, int[] columns, float[] values) {
    RowStorage storage = rows();
    Prefetch.rows(this, rows, from, to);
    for (int i = from, at = 0; i < to; i++) {
      int length = storage.length(rows[i]);
      storage.copyRow(rows[i], columns, null, at);
      storage.values.copyTo(storage.start(rows[i]), values, at, length);
      at += length;
    }
  }

  /** Visits all stored values, in the order in which the block holds them. */
  public void forEachEntry(EntryVisitor visitor) {
    if (byColumn != null) {
      byColumn.forEach(visitor);
      return;
    }
    for (int r = 0; r < numRows(); r++) {
      for (int k = 0, length = rowLength(r); k < length; k++) {
        visitor.visit(r, columnAt(r, k), valueAt(r, k));
      }
    }
  }

  /** ‖x‖² of a row. */
  public double squaredNorm(int row) {
    double sum = 0;
    int length = rowLength(row);
    for (int k = 0; k < length; k++) {
      double v = valueAt(row, k);
      sum += v * v;
    }
    return sum;
  }

  /**
   * Sets bit j, as {@link java.util.BitSet#valueOf(long[])} counts them, for each column that a row
   * stores.
   */
  public void markColumns(int row, long[] words) {
    RowStorage rows = rows();
    for (int start = rows.start(row), e = start, end = rows.start(row + 1); e < end; e++) {
      int column = rows.columns == null ? e - start : rows.columns[e];
      words[column >>> 6] |= 1L << column;
    }
  }

  /** counts[j] += number of rows that store column j. */
  public void countStored(int[] counts) {
    for (int r = 0; r < numRows(); r++) {
      int length = rowLength(r);
      for (int k = 0; k < length; k++) {
        counts[columnAt(r, k)]++;
      }
    }
  }

  /** The same examples with every stored value of column j multiplied by {@code factors[j]}. */
  public ExampleBlock scaleColumns(double[] factors) {
    return withRows(CenteredRows.of(rows(), new int[0], new double[0], factors));
  }

  /**
   * The same examples with feature j in column {@code columnOf[j]}. Shares all but the column
   * numbers with this one.
   *
   * @param columnOf ascending over the features that a row stores
   * @param numColumns more than any column
   */
  public ExampleBlock renumbered(int[] columnOf, int numColumns) {
    return isDense() && numColumns == numFeatures
        ? this
        : withRows(BlockTransforms.renumber(rows(), j -> columnOf[j], numColumns));
  }

  private static void require(boolean condition, String message) {
    if (!condition) {
      throw new IllegalArgumentException(message);
    }
  }

  /** Receives the stored values of a block. */
  @FunctionalInterface
  public interface EntryVisitor {
    void visit(int row, int column, double value);
  }
}
