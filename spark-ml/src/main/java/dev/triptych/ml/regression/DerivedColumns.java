package dev.triptych.ml.regression;

import dev.triptych.core.data.BlockBuilder;
import dev.triptych.core.data.ExampleBlock;
import java.util.Iterator;

/**
 * Columns that are computed from a row's features as it is read.
 *
 * @param positions of the features that they replace, ascending
 * @param coefficients for each, those of all features and a 0 for the offset; empty if it only
 *     shifts the feature that it replaces
 * @param constants added to each
 */
@SuppressWarnings("ArrayRecordComponent")
record DerivedColumns(int[] positions, double[][] coefficients, double[] constants) {

  /** Returns the rows with these columns in place of the original ones. */
  ExampleBlock apply(ExampleBlock block) {
    if (positions.length == 0 || block.numRows() == 0) {
      return block;
    }
    return block.isDense() ? applyDense(block) : applySparse(block);
  }

  private ExampleBlock applyDense(ExampleBlock block) {
    int width = block.numFeatures();
    int[] columns = new int[width];
    double[] stored = new double[width];
    double[] values = new double[block.numRows() * width];
    double[] labels = new double[block.numRows()];
    double[] weights = new double[block.numRows()];
    for (int row = 0; row < labels.length; row++) {
      block.copyRow(row, columns, stored);
      System.arraycopy(stored, 0, values, row * width, width);
      labels[row] = block.label(row);
      weights[row] = block.weight(row);
    }
    // In this order, each column's coefficients are read once.
    for (int k = 0; k < positions.length; k++) {
      for (int row = 0, at = positions[k]; row < labels.length; row++, at += width) {
        values[at] = value(k, block, row, values[at]);
      }
    }
    return ExampleBlock.dense(width, labels, values).withWeights(weights);
  }

  private ExampleBlock applySparse(ExampleBlock block) {
    int width = block.numFeatures();
    BlockBuilder rows = new BlockBuilder(width);
    int[] columns = new int[width];
    double[] values = new double[width];
    for (int row = 0; row < block.numRows(); row++) {
      int numStored = block.rowLength(row);
      int length = 0;
      for (int entry = 0, k = 0; entry < numStored || k < positions.length; length++) {
        int stored = entry < numStored ? block.columnAt(row, entry) : width;
        int derived = k < positions.length ? positions[k] : width;
        double original = stored <= derived ? block.valueAt(row, entry++) : 0;
        columns[length] = Math.min(stored, derived);
        values[length] = derived <= stored ? value(k++, block, row, original) : original;
      }
      rows.addSparse(block.label(row), columns, values, length);
      rows.weigh(block.weight(row));
    }
    return rows.build();
  }

  private double value(int k, ExampleBlock block, int row, double original) {
    return constants[k]
        + (coefficients[k].length == 0 ? original : block.dot(row, coefficients[k]));
  }

  /** Returns the weighted sum of squares of each column; all must have coefficients. */
  double[] squares(Iterator<ExampleBlock> blocks) {
    double[] sums = new double[positions.length];
    blocks.forEachRemaining(
        block -> {
          for (int k = 0; k < sums.length; k++) {
            for (int row = 0; row < block.numRows(); row++) {
              double value = value(k, block, row, 0);
              sums[k] += block.weight(row) * value * value;
            }
          }
        });
    return sums;
  }
}
