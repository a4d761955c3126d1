package dev.triptych.spark.data;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;

/** By what a row is recognized when Spark recomputes its partition. */
enum RowIdentity {
  CONTENT,

  /** The label is a hash of whatever stays the same. */
  LABEL;

  private static final long LOW_BITS = (1 << 24) - 1;

  long hash(ExampleBlock block, int row) {
    return this == CONTENT ? block.rowHash(row) : IndexPermutation.mix((long) block.label(row));
  }

  /** Orders rows by their hash, and those with the same one by their content. */
  long sortKey(ExampleBlock block, int row) {
    long content = block.rowHash(row);
    return this == CONTENT ? content : (hash(block, row) & ~LOW_BITS) | (content & LOW_BITS);
  }
}
