package dev.triptych.core.data;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A block over the features that it stores, and no others: column k of {@link #rows()} is feature
 * {@code features()[k]}. What a worker keeps thus grows with its examples, not with the number of
 * features d.
 *
 * <p>Immutable and thread-safe; the arrays are not copied. A plain final class: Spark's Kryo
 * serializer cannot read records.
 */
public final class CompactBlock implements Serializable {
  /** One of the {@link #parts} ends after the row with which it needs this many weights. */
  public static final int MAX_PART_WEIGHTS = 1 << 22;

  private final int[] features;
  private final ExampleBlock rows;
  private final FeatureFrequency frequency;

  private CompactBlock(int[] features, ExampleBlock rows, FeatureFrequency frequency) {
    this.features = features;
    this.rows = rows;
    this.frequency = frequency;
  }

  /**
   * The block over the given features, which are ascending.
   *
   * @param frequency p_k by column: {@code features[k]} is stored in this share of all examples
   * @throws IllegalArgumentException if the block stores another feature
   */
  public static CompactBlock of(ExampleBlock block, int[] features, FeatureFrequency frequency) {
    return new CompactBlock(features, new FeatureIndex(features).renumber(block), frequency);
  }

  /** The block by itself, its frequencies counted among its own rows. */
  public static CompactBlock of(ExampleBlock block) {
    FeatureHistogram own = FeatureHistogram.of(block);
    return of(block, own.features(), new FeatureFrequency(block.numRows(), own.counts()));
  }

  /** Returns other rows, already renumbered, over the same features. */
  public CompactBlock withRows(ExampleBlock others) {
    return new CompactBlock(features, others, frequency);
  }

  /** The features behind the columns, ascending. */
  public int[] features() {
    return features;
  }

  /** The examples over {@code features().length} columns. */
  public ExampleBlock rows() {
    return rows;
  }

  /** p by column, among all examples of the data set. */
  public FeatureFrequency frequency() {
    return frequency;
  }

  /**
   * Cuts a block into parts that each need a bounded number of weights, one at a time. Held-out
   * ratings stay with their {@linkplain RatingRows#withContext context}.
   */
  public static Iterator<CompactBlock> parts(ExampleBlock block, int weightsPerFeature) {
    ExampleBlock sparse = block.withLayout(block.numFeatures(), false);
    if ((long) block.numFeatures() * weightsPerFeature <= MAX_PART_WEIGHTS) {
      return List.of(of(sparse)).iterator();
    }
    List<Integer> starts = new ArrayList<>(List.of(0));
    long size = 0;
    for (int row = 0; row < sparse.numRows(); row++) {
      if (size >= MAX_PART_WEIGHTS && (sparse.weight(0) > 0 || sparse.weight(row) == 0)) {
        starts.add(row);
        size = 0;
      }
      size += (long) sparse.rowLength(row) * weightsPerFeature;
    }
    starts.add(sparse.numRows());
    return IntStream.range(1, starts.size())
        .mapToObj(k -> of(sparse.pick(IntStream.range(starts.get(k - 1), starts.get(k)).toArray())))
        .iterator();
  }
}
