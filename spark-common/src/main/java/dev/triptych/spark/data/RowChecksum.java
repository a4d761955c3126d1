package dev.triptych.spark.data;

import dev.triptych.core.InvalidInputException;
import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.IndexPermutation;
import java.io.Serializable;
import java.util.Iterator;
import java.util.List;
import org.apache.commons.collections4.iterators.LazyIteratorChain;
import org.jspecify.annotations.Nullable;

/** Identifies a sequence of rows, however it is cut into blocks. */
final class RowChecksum implements Serializable {
  private static final long serialVersionUID = 1L;

  /** What must not change when Spark recomputes a partition; each includes the previous ones. */
  enum Match {
    COUNT,
    CONTENT,
    ORDER
  }

  long numRows;
  private long sum;
  private long sumByPosition;

  static RowChecksum of(ExampleBlock block, RowChecksum.Identity identity) {
    RowChecksum checksum = new RowChecksum();
    for (int r = 0; r < block.numRows(); r++) {
      long hash = identity.hash(block, r);
      checksum.sum += hash;
      checksum.sumByPosition += r * hash;
    }
    checksum.numRows = block.numRows();
    return checksum;
  }

  void append(RowChecksum next) {
    sumByPosition += next.sumByPosition + numRows * next.sum;
    sum += next.sum;
    numRows += next.numRows;
  }

  boolean matches(RowChecksum other) {
    return numRows == other.numRows && sum == other.sum && sumByPosition == other.sumByPosition;
  }

  /** Returns the non-empty blocks, and fails at the end unless they match this checksum. */
  Iterator<ExampleBlock> verify(Iterator<InputBlock> blocks, Match match) {
    RowChecksum seen = new RowChecksum();
    return new LazyIteratorChain<>() {
      @Override
      protected @Nullable Iterator<ExampleBlock> nextIterator(int count) {
        while (blocks.hasNext()) {
          InputBlock block = blocks.next();
          seen.append(block.checksum);
          requireUnchanged(block.summary.error == null && seen.numRows <= numRows);
          if (block.rows.numRows() > 0) {
            return List.of(block.rows).iterator();
          }
        }
        requireUnchanged(
            seen.numRows == numRows
                && (match == Match.COUNT || seen.sum == sum)
                && (match != Match.ORDER || seen.sumByPosition == sumByPosition));
        return null;
      }
    };
  }

  static void requireUnchanged(boolean condition) {
    if (!condition) {
      throw new InvalidInputException(
          "the training data changed when Spark recomputed a partition; expected the same rows on every read. Write a nondeterministic query to files or checkpoint it first");
    }
  }

  /** By what a row is recognized when Spark recomputes its partition. */
  enum Identity {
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
}
