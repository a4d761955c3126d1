package dev.triptych.core.data;

import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.stream.IntStream;

/** Cuts a block into parts that each need only a bounded number of a model's weights. */
public final class RowParts {

  /** A part ends after the row with which it needs this many weights. */
  public static final int MAX_WEIGHTS = 1 << 22;

  private RowParts() {}

  /**
   * Returns the parts one at a time. Held-out ratings stay with their {@linkplain
   * RatingRows#withContext context}.
   */
  public static Iterator<CompactBlock> of(ExampleBlock block, int weightsPerFeature) {
    ExampleBlock sparse = block.withLayout(block.numFeatures(), false);
    if ((long) block.numFeatures() * weightsPerFeature <= MAX_WEIGHTS) {
      return List.of(CompactBlock.of(sparse)).iterator();
    }
    List<Integer> starts = new ArrayList<>(List.of(0));
    long size = 0;
    for (int row = 0; row < sparse.numRows(); row++) {
      if (size >= MAX_WEIGHTS && (sparse.weight(0) > 0 || sparse.weight(row) == 0)) {
        starts.add(row);
        size = 0;
      }
      size += (long) sparse.rowLength(row) * weightsPerFeature;
    }
    starts.add(sparse.numRows());
    return IntStream.range(1, starts.size())
        .mapToObj(
            k ->
                CompactBlock.of(
                    sparse.pick(IntStream.range(starts.get(k - 1), starts.get(k)).toArray())))
        .iterator();
  }
}
