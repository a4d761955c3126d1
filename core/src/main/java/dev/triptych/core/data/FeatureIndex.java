package dev.triptych.core.data;

import java.io.Serializable;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Finds a feature's position in a sorted set, in memory proportional to the set. Immutable. */
public final class FeatureIndex implements Serializable {
  private static final long serialVersionUID = 1L;

  private static final int MAX_BITS_PER_FEATURE = 256;

  private final int size;
  // Null unless the set is too sparse for a bitmap.
  private final int @Nullable [] features;
  // For every 32 features, their bits in the low half and the number of earlier ones in the high
  // half.
  private final long[] words;

  /** Indexes distinct features in ascending order. */
  public FeatureIndex(int[] sorted) {
    size = sorted.length;
    boolean hasBitmap = size > 0 && sorted[size - 1] / MAX_BITS_PER_FEATURE < size;
    features = hasBitmap ? null : sorted;
    words = new long[hasBitmap ? sorted[size - 1] / Integer.SIZE + 1 : 0];
    for (int k = 0; hasBitmap && k < size; k++) {
      int word = sorted[k] >>> 5;
      words[word] |= (words[word] == 0 ? (long) k << 32 : 0) | (1L << (sorted[k] & 31));
    }
  }

  /** Returns a negative number if the set lacks the feature. */
  public int positionOf(int feature) {
    if (features != null) {
      return Arrays.binarySearch(features, feature);
    }
    long word = feature >>> 5 < words.length ? words[feature >>> 5] : 0;
    long bit = 1L << (feature & 31);
    return (word & bit) == 0 ? -1 : (int) (word >>> 32) + Long.bitCount(word & (bit - 1));
  }

  /** Returns a sparse block in which each feature is replaced by its position. */
  public ExampleBlock renumber(ExampleBlock block) {
    if (block.numFeatures() == size && positionOf(size - 1) == size - 1) {
      return block.withLayout(size, false);
    }
    return block.withRows(
        BlockTransforms.renumber(
            block.withLayout(block.numFeatures(), false).rows(), this::positionOf, size));
  }

  /** Like {@link #renumber}, but leaves out the features that the set lacks. */
  public ExampleBlock restrict(ExampleBlock block) {
    BlockBuilder rows = new BlockBuilder(size);
    for (int r = 0; r < block.numRows(); r++) {
      int[] positions = new int[block.rowLength(r)];
      double[] values = new double[positions.length];
      int count = 0;
      for (int k = 0; k < positions.length; k++) {
        positions[count] = positionOf(block.columnAt(r, k));
        values[count] = block.valueAt(r, k);
        count += positions[count] >= 0 && values[count] != 0 ? 1 : 0;
      }
      rows.addSparse(block.label(r), positions, values, count);
      rows.weigh(block.weight(r));
    }
    return rows.build();
  }
}
