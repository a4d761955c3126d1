package dev.triptych.core.model;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.kernel.GramTile;
import java.util.Arrays;

/**
 * Accumulates Σ c z zᵀ over rows z = (x, 1) of weight c, the matrix of the normal equations. Not
 * thread-safe.
 */
public final class LeastSquaresSums {

  /** A product in a tile is about the square of this faster than one between sparse entries. */
  private static final int TILE_ADVANTAGE = 4;

  private final int numFeatures;
  private final int size;
  private final int stride;
  private final double[] packed;
  private final int[] columns;
  private final double[] values;
  private final double[] scattered;
  private final GramTile tile;
  private final GramTile weightedTile;
  private double[] matrix = {};
  private int numInTile;

  /** Rows may have one further feature, which is ignored. */
  public LeastSquaresSums(int numFeatures) {
    this.numFeatures = numFeatures;
    size = numFeatures + 1;

    packed = new double[startOf(size)];
    columns = new int[size];
    values = new double[size];
    scattered = new double[size];
    tile = new GramTile(size);
    weightedTile = new GramTile(size);
    stride = tile.stride();
  }

  /** Returns where a column of the upper triangle starts in {@link #finish}. */
  public static int startOf(int column) {
    return column * (column + 1) / 2;
  }

  /** Adds a row's features with this weight instead of its own. */
  public void add(ExampleBlock block, int row, double weight) {
    block.copyRow(row, columns, values);
    int length = block.rowLength(row);
    length -= length > 0 && columns[length - 1] == numFeatures ? 1 : 0;
    columns[length] = numFeatures;
    values[length++] = 1;
    if (length == size) {
      addToTile(values, weight);
    } else if (TILE_ADVANTAGE * length > size) {
      Arrays.fill(scattered, 0);
      for (int k = 0; k < length; k++) {
        scattered[columns[k]] = values[k];
      }
      addToTile(scattered, weight);
    } else {
      addPairs(length, weight);
    }
  }

  private void addPairs(int length, double weight) {
    for (int k = 0; k < length; k++) {
      int at = startOf(columns[k]);
      double factor = weight * values[k];
      for (int i = 0; i <= k; i++) {
        packed[at + columns[i]] += factor * values[i];
      }
    }
  }

  private void addToTile(double[] row, double weight) {
    tile.set(numInTile, 1, row, 0);
    weightedTile.set(numInTile, weight, row, 0);
    if (++numInTile == GramTile.ROWS) {
      flush();
    }
  }

  private void flush() {
    if (matrix.length == 0) {
      matrix = new double[stride * stride];
    }
    weightedTile.addProducts(tile, numInTile, matrix);
    numInTile = 0;
  }

  /** Returns the upper triangle, column by column. Call it only once. */
  public double[] finish() {
    if (numInTile > 0) {
      flush();
    }
    for (int j = 0; matrix.length > 0 && j < size; j++) {
      for (int i = 0; i <= j; i++) {
        packed[startOf(j) + i] += matrix[i * stride + j];
      }
    }
    matrix = new double[0];
    return packed;
  }
}
