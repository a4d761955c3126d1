package dev.triptych.core.data;

import dev.triptych.core.kernel.FloatMatrix;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.kernel.RowCombination;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A decoded copy of some rows X, for the products X W and Xᵀ D of a network's first layer. Not
 * thread-safe: it reuses its arrays.
 */
public final class RowTile {

  private final Sparse byRow = new Sparse();
  private final Sparse byFeature = new Sparse();
  private final FloatMatrix dense = new FloatMatrix();
  private int numRows;
  private int numFeatures;

  private static final class Sparse {
    int[] starts = {};
    int[] indices = {};
    double[] values = {};

    void reserve(int numStarts, int numEntries) {
      starts = starts.length < numStarts ? new int[numStarts] : starts;
      if (indices.length < numEntries) {
        indices = new int[numEntries + Math.min(numEntries / 8, 1 << 16)];
        values = new double[indices.length];
      }
    }

    /** Compacts some entries, and returns their new end. Up to half of a dense row is zero. */
    int dropZeros(int from, int to) {
      int end = from;
      for (int e = from; e < to; e++) {
        double value = values[e];
        indices[end] = indices[e];
        values[end] = value;
        // Without a branch, which would be mispredicted: 1 unless all bits but the sign are 0.
        long bits = Double.doubleToRawLongBits(value) & Long.MAX_VALUE;
        end += (int) (-bits >>> 63);
      }
      return end;
    }

    void addProduct(int count, FloatMatrix matrix, FloatMatrix into) {
      for (int i = 0; i < count; i++) {
        if (starts[i] < starts[i + 1]) {
          matrix.addCombination(indices, values, starts[i], starts[i + 1], into, i);
        }
      }
    }

    /** Multiplies the first {@code count} rows by a matrix, one panel of it after the other. */
    void addProduct(int count, double[] matrix, int width, double[] into) {
      for (int p = 0; p < width; p += RowCombination.PANEL) {
        int panel = Math.min(RowCombination.PANEL, width - p);
        for (int i = 0; i < count; i++) {
          if (starts[i] < starts[i + 1]) {
            RowCombination.add(
                indices,
                values,
                starts[i],
                starts[i + 1],
                matrix,
                p,
                width,
                into,
                i * width + p,
                panel);
          }
        }
      }
    }
  }

  /** Takes the rows {@code rows[from..to)}, or the rows from..to themselves. */
  public void take(ExampleBlock block, int @Nullable [] rows, int from, int to) {
    RowStorage storage = block.rows();
    numRows = to - from;
    numFeatures = storage.numFeatures;
    int count = 0;
    for (int i = from; i < to; i++) {
      count += storage.length(rows == null ? i : rows[i]);
    }
    byRow.reserve(numRows + 1, count);
    for (int i = 0; i < numRows; i++) {
      int row = rows == null ? from + i : rows[from + i];
      storage.copyRow(row, byRow.indices, byRow.values, byRow.starts[i]);
      int end = byRow.starts[i] + storage.length(row);
      byRow.starts[i + 1] = storage.columns == null ? byRow.dropZeros(byRow.starts[i], end) : end;
    }
  }

  /** into[i·width + p] += Σ_j x_ij matrix[j·width + p], for each row i. */
  public void addProducts(double[] matrix, int width, double[] into) {
    byRow.addProduct(numRows, matrix, width, into);
  }

  /** target[j·width + p] += Σ_i x_ij factors[i·width + p], over the rows i. */
  public void addOuter(double[] factors, int width, double[] target) {
    int[] features = byRow.indices;
    if (byRow.starts[numRows] > 2L * numFeatures) {
      // Rows share features, whose sums then stay in registers and are written once.
      transpose();
      byFeature.addProduct(numFeatures, factors, width, target);
      return;
    }
    for (int i = 0; i < numRows; i++) {
      for (int e = byRow.starts[i]; e < byRow.starts[i + 1]; e++) {
        Kernels.axpy(byRow.values[e], factors, i * width, target, features[e] * width, width);
      }
    }
  }

  /** Like {@link #addProducts}, in single precision. */
  public void addRoundedProducts(FloatMatrix matrix, FloatMatrix into) {
    if (!isMostlyStored()) {
      byRow.addProduct(numRows, matrix, into);
      return;
    }
    dense.clear(numRows, numFeatures);
    for (int i = 0; i < numRows; i++) {
      dense.scatter(i, byRow.indices, byRow.values, byRow.starts[i], byRow.starts[i + 1]);
    }
    into.addProduct(dense, matrix);
  }

  /** Like {@link #addOuter}, in single precision and after {@link #addRoundedProducts}. */
  public void addRoundedOuter(FloatMatrix factors, FloatMatrix target) {
    if (isMostlyStored()) {
      target.addTransposedProduct(dense, factors);
    } else {
      transpose();
      byFeature.addProduct(numFeatures, factors, target);
    }
  }

  /** A dense product reuses what it loads, and takes under half the time per entry. */
  private boolean isMostlyStored() {
    return 2L * byRow.starts[numRows] > (long) numRows * numFeatures;
  }

  private void transpose() {
    int count = byRow.starts[numRows];
    byFeature.reserve(numFeatures + 2, count);
    int[] features = byRow.indices;
    int[] starts = byFeature.starts;
    Arrays.fill(starts, 0);
    for (int e = 0; e < count; e++) {
      starts[features[e] + 2]++;
    }
    for (int j = 2; j < numFeatures + 2; j++) {
      starts[j] += starts[j - 1];
    }
    for (int i = 0; i < numRows; i++) {
      for (int e = byRow.starts[i]; e < byRow.starts[i + 1]; e++) {
        int at = starts[features[e] + 1]++;
        byFeature.indices[at] = i;
        byFeature.values[at] = byRow.values[e];
      }
    }
  }
}
