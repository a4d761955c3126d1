package dev.triptych.core.family.mlp;

import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.kernel.RowCombination;

/**
 * The products of a network's layer that has few units, such as its classes. Netlib multiplies such
 * small matrices without vector instructions, whereas here the loops run along the many inputs.
 */
final class NarrowLayer {

  private final int numInputs;
  private final int numUnits;
  private final int at;
  private final double[] byUnit;

  /** Transposes the matrix at this position of the weights, which has a row for each input. */
  NarrowLayer(double[] weights, int at, int numInputs, int numUnits) {
    this.numInputs = numInputs;
    this.numUnits = numUnits;
    this.at = at;
    byUnit = new double[numInputs * numUnits];
    addTransposed(weights, at, numInputs, numUnits, byUnit, 0);
  }

  static boolean suits(int numInputs, int numUnits) {
    return numUnits < RowCombination.PANEL && numInputs >= RowCombination.PANEL;
  }

  /** Adds to the units' inputs, for some rows of activations. */
  void forward(double[] in, int numRows, double[] out) {
    for (int i = 0; i < numRows; i++) {
      for (int unit = 0; unit < numUnits; unit++) {
        out[i * numUnits + unit] +=
            Kernels.dot(in, i * numInputs, byUnit, unit * numInputs, numInputs);
      }
    }
  }

  /** Adds to the gradient of the matrix, and to the derivatives by the activations. */
  void backward(
      double[] in, double[] derivatives, int numRows, double[] gradient, double[] errors) {
    for (int i = 0; i < numRows; i++) {
      RowCombination.add(
          null,
          derivatives,
          i * numUnits,
          (i + 1) * numUnits,
          byUnit,
          0,
          numInputs,
          errors,
          i * numInputs,
          numInputs);
    }
    double[] columns = new double[numUnits * numRows];
    addTransposed(derivatives, 0, numRows, numUnits, columns, 0);
    double[] sums = new double[byUnit.length];
    for (int unit = 0; unit < numUnits; unit++) {
      RowCombination.add(
          null,
          columns,
          unit * numRows,
          (unit + 1) * numRows,
          in,
          0,
          numInputs,
          sums,
          unit * numInputs,
          numInputs);
    }
    addTransposed(sums, 0, numUnits, numInputs, gradient, at);
  }

  private static void addTransposed(
      double[] source, int from, int numRows, int numColumns, double[] target, int to) {
    for (int i = 0; i < numRows; i++) {
      for (int j = 0; j < numColumns; j++) {
        target[to + j * numRows + i] += source[from + i * numColumns + j];
      }
    }
  }
}
