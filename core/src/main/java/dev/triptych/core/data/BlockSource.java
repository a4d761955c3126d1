package dev.triptych.core.data;

import java.util.Arrays;
import java.util.function.Consumer;
import java.util.function.IntFunction;

/**
 * The examples of one worker, as blocks that are loaded on demand. Used by one thread at a time.
 */
public interface BlockSource {
  /** Returns the number of rows of each block; not a copy. */
  long[] rowsPerBlock();

  /** Loads a block. */
  ExampleBlock block(int index);

  /** Streams all rows, not necessarily in the blocks of {@link #block}. */
  default void forEach(Consumer<ExampleBlock> action) {
    for (int index = 0; index < rowsPerBlock().length; index++) {
      action.accept(block(index));
    }
  }

  default long numRows() {
    return Arrays.stream(rowsPerBlock()).sum();
  }

  /** Wraps a block that is in memory. */
  static BlockSource of(ExampleBlock block) {
    return of(new long[] {block.numRows()}, index -> block);
  }

  /** Creates a source that calls {@code load} whenever a block is needed. */
  static BlockSource of(long[] rowsPerBlock, IntFunction<ExampleBlock> load) {
    return new BlockSource() {
      @Override
      public long[] rowsPerBlock() {
        return rowsPerBlock;
      }

      @Override
      public ExampleBlock block(int index) {
        return load.apply(index);
      }
    };
  }
}
