package dev.triptych.core.data;

import static dev.triptych.core.Arguments.check;

import java.util.List;
import java.util.function.IntUnaryOperator;

/** Builds blocks from other blocks. {@link ExampleBlock} documents each operation. */
final class BlockTransforms {
  private BlockTransforms() {}

  static ExampleBlock concat(List<ExampleBlock> blocks, boolean keepsCodes) {
    int numFeatures = blocks.get(0).numFeatures();
    int[] sourceOf =
        new int[Math.toIntExact(blocks.stream().mapToLong(ExampleBlock::numRows).sum())];
    int[] rowOf = new int[sourceOf.length];
    boolean dense = rowOf.length > 0;
    for (int b = 0, next = 0; b < blocks.size(); b++) {
      ExampleBlock block = blocks.get(b);
      check(block.numFeatures() == numFeatures, "blocks differ in numFeatures");
      dense &= block.isDense() || block.numRows() == 0;
      for (int r = 0; r < block.numRows(); r++) {
        sourceOf[next] = b;
        rowOf[next++] = r;
      }
    }
    return gather(numFeatures, blocks, sourceOf, rowOf, dense, keepsCodes);
  }

  static ExampleBlock gather(
      int numFeatures,
      List<ExampleBlock> sources,
      int[] sourceOf,
      int[] rowOf,
      boolean dense,
      boolean keepsCodes) {
    int numRows = rowOf.length;
    double[] labels = new double[numRows];
    double[] weights = new double[numRows];
    int[] offsets = new int[numRows + 1];
    boolean ones = !dense;
    boolean isInRange = true;
    for (int i = 0; i < numRows; i++) {
      ExampleBlock source = sources.get(sourceOf[i]);
      labels[i] = source.label(rowOf[i]);
      weights[i] = source.weight(rowOf[i]);
      ones &= source.hasImplicitOnes();
      isInRange &= source.numFeatures() <= numFeatures;
      long end = (long) offsets[i] + (dense ? numFeatures : source.rowLength(rowOf[i]));
      if (end > ExampleBlock.MAX_ENTRIES) {
        throw new ArithmeticException(
            "more than " + ExampleBlock.MAX_ENTRIES + " entries in one block");
      }
      offsets[i + 1] = (int) end;
    }
    StoredValues coded =
        keepsCodes && !dense && !ones
            ? StoredValues.gatherCodes(sources, sourceOf, rowOf, offsets)
            : null;
    boolean copiesValues = !ones && coded == null;
    double[] values = new double[copiesValues ? offsets[numRows] : 0];
    int[] columns = new int[dense ? 0 : offsets[numRows]];
    for (int i = 0; i < numRows; i++) {
      if (i % Prefetch.TILE_ROWS == 0) {
        Prefetch.entries(sources, sourceOf, rowOf, i);
      }
      RowStorage source = sources.get(sourceOf[i]).rows();
      int row = rowOf[i];
      if (!dense) {
        source.copyRow(row, columns, copiesValues ? values : null, offsets[i]);
      } else if (source.columns == null) {
        source.values.copyTo(source.start(row), values, offsets[i], source.length(row));
      } else {
        for (int e = source.start(row); e < source.start(row + 1); e++) {
          values[offsets[i] + source.columns[e]] = source.values.get(e);
        }
      }
    }
    if (dense) {
      return ExampleBlock.dense(numFeatures, labels, values).withWeights(weights);
    }
    StoredValues stored = coded != null ? coded : StoredValues.of(StoredValues.unlessOnes(values));
    RowStorage rows =
        isInRange
            ? new RowStorage(numRows, numFeatures, offsets, columns, stored)
            : RowStorage.sparse(numRows, numFeatures, offsets, columns, stored);
    return new ExampleBlock(labels, StoredValues.unlessOnes(weights), rows);
  }

  static RowStorage renumber(RowStorage rows, IntUnaryOperator columnOf, int numColumns) {
    int[] features = rows.columns;
    if (features == null) {
      throw new IllegalArgumentException("a dense block stores every feature");
    }
    int[] columns = new int[features.length];
    for (int e = 0; e < columns.length; e++) {
      columns[e] = columnOf.applyAsInt(features[e]);
      if (columns[e] < 0) {
        throw new IllegalArgumentException("a row stores a feature that has no column");
      }
    }
    return new RowStorage(rows.numRows, numColumns, rows.offsets, columns, rows.values);
  }
}
