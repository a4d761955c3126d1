package dev.triptych.core.training;

import dev.triptych.core.data.ExampleBlock;

/** Sets of features as words of bits. Unlike with a BitSet, threads may change different words. */
final class FeatureBits {
  interface Run {
    void accept(int first, int end);
  }

  private FeatureBits() {}

  static int numWords(int numFeatures) {
    return (numFeatures + Long.SIZE - 1) >>> 6;
  }

  static void mark(ExampleBlock block, int[] rows, int from, int to, long[] words) {
    for (int i = from; i < to; i++) {
      block.markColumns(rows[i], words);
    }
  }

  /** Clears the words of the features first..end, and passes on their runs of consecutive bits. */
  static void drain(long[] words, int first, int end, Run action) {
    for (int word = first / Long.SIZE; word < numWords(end); word++) {
      for (long bits = words[word]; bits != 0; ) {
        long carried = bits + Long.lowestOneBit(bits);
        action.accept(
            word * Long.SIZE + Long.numberOfTrailingZeros(bits),
            word * Long.SIZE + Long.numberOfTrailingZeros(carried));
        bits &= carried;
      }
      words[word] = 0;
    }
  }
}
