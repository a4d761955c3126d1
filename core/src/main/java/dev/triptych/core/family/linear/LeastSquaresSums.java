package dev.triptych.core.family.linear;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.kernel.GramTile;
import dev.triptych.core.kernel.Kernels;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Accumulates Σ c z zᵀ over rows z = (x, 1) of weight c, the matrix of the normal equations, or a
 * band of its columns. Not thread-safe.
 */
public final class LeastSquaresSums {

  /** A product in a tile is about the square of this faster than one between sparse entries. */
  private static final int TILE_ADVANTAGE = 4;

  private final int numFeatures;
  private final int size;
  private final int from;
  private final int to;
  private final double[] packed;
  private final int[] columns;
  private final double[] values;
  private final double[] scattered;
  private final GramTile tile;
  private final GramTile weightedTile;
  private double[] matrix = {};
  private int numInTile;

  /** Sums the columns in [from, to), which are {@link #bands}. Ignores one further feature. */
  public LeastSquaresSums(int numFeatures, int from, int to) {
    this.numFeatures = numFeatures;
    this.from = from;
    this.to = to;
    size = numFeatures + 1;
    packed = new double[startOf(to) - startOf(from)];
    columns = new int[size];
    values = new double[size];
    scattered = new double[size];
    tile = new GramTile(to);
    weightedTile = new GramTile(to);
  }

  /** Returns the bounds of at most so many bands of columns, with about equally many entries. */
  public static int[] bands(int size, int count) {
    return IntStream.rangeClosed(0, count)
        .map(k -> k == count ? size : (int) (size * Math.sqrt((double) k / count)) & -Kernels.BLOCK)
        .distinct()
        .toArray();
  }

  /** Returns where a column of the upper triangle starts. */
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
    for (int k = length - 1; k >= 0 && columns[k] >= from; k--) {
      if (columns[k] >= to) {
        continue;
      }
      int at = startOf(columns[k]) - startOf(from);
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
      matrix = new double[tile.stride() * (tile.stride() - from)];
    }
    weightedTile.addProducts(tile, numInTile, from, matrix);
    numInTile = 0;
  }

  /** Returns the band of the upper triangle, column by column. Call it only once. */
  public double[] finish() {
    if (numInTile > 0) {
      flush();
    }
    int width = tile.stride() - from;
    for (int j = from, at = 0; matrix.length > 0 && j < to; j++) {
      for (int i = 0; i <= j; i++) {
        packed[at++] += matrix[i * width + j - from];
      }
    }
    matrix = new double[0];
    return packed;
  }
}
