package dev.triptych.core.family.fm;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.IdMap;
import java.io.Serializable;
import java.util.List;

/**
 * Some entries of a factorization machine on IDs: each has a key, a count, and in float32 a linear
 * weight followed by its factors. Immutable; a plain class, for Kryo.
 */
public final class EmbeddingTable implements Serializable {
  private static final long serialVersionUID = 1L;

  /** The message for a key that occurs twice. */
  public static final String REPEATED = "embeddings: expected one row for each ID, got several";

  private final IdMap counts;
  private final int width;
  private final float[] weights;

  /** Takes over the counts by ID, and {@code width} weights for each of their positions. */
  public EmbeddingTable(IdMap counts, int width, float[] weights) {
    this.counts = counts;
    this.width = width;
    this.weights = weights;
  }

  /**
   * Rounds trained weights, after multiplying each slot by its unit. An entry that no row has would
   * keep its random factors, so it becomes 0.
   */
  public static EmbeddingTable of(IdMap counts, double[] trained, double[] units) {
    float[] weights = new float[counts.size() * units.length];
    boolean areFinite = true;
    for (int k = 0, j = 0; j < weights.length; k++) {
      for (double unit : units) {
        weights[j] = counts.numberAt(k) == 0 ? 0 : (float) (unit * trained[j]);
        areFinite &= Float.isFinite(weights[j++]);
      }
    }
    require(areFinite, "the weights exceed the range of float32; divide the labels by their size");
    return new EmbeddingTable(counts, units.length, weights);
  }

  /** Joins tables that have no key in common. */
  public static EmbeddingTable concat(List<EmbeddingTable> tables, int width) {
    int size = tables.stream().mapToInt(table -> table.counts.size()).sum();
    IdMap counts = new IdMap(size);
    float[] weights = new float[Math.multiplyExact(size, width)];
    for (EmbeddingTable table : tables) {
      System.arraycopy(table.weights, 0, weights, counts.size() * width, table.size() * width);
      counts.addAll(table.counts);
    }
    require(counts.size() == size, REPEATED);
    return new EmbeddingTable(counts, width, weights);
  }

  public IdMap counts() {
    return counts;
  }

  public int size() {
    return counts.size();
  }

  public int width() {
    return width;
  }

  /** Returns an entry's linear weight for {@code slot} 0, and otherwise one of its factors. */
  public float weight(int position, int slot) {
    return weights[position * width + slot];
  }

  /** Returns the entries at these distinct positions. */
  public EmbeddingTable pick(int[] positions) {
    float[] picked = new float[positions.length * width];
    for (int k = 0; k < positions.length; k++) {
      System.arraycopy(weights, positions[k] * width, picked, k * width, width);
    }
    return new EmbeddingTable(counts.pick(positions), width, picked);
  }

  /**
   * Adds an entry with the value x to a row, and returns by how much that raises the row's score.
   *
   * @param sums by slot, Σ x v of the row's earlier entries; updated
   */
  public double addTo(double[] sums, int position, double x) {
    int at = position * width;
    double score = x * weights[at];
    for (int slot = 1; slot < width; slot++) {
      double term = x * weights[at + slot];
      score += sums[slot] * term;
      sums[slot] += term;
    }
    return score;
  }
}
