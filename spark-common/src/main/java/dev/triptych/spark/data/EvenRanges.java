package dev.triptych.spark.data;

import java.io.Serializable;

/**
 * Cuts the numbers 0..n−1 into contiguous ranges whose sizes differ by at most one, the longer ones
 * first.
 *
 * @param length n
 * @param count how many ranges, at most n
 */
public record EvenRanges(long length, int count) implements Serializable {
  /** First number of a range; n for the one behind the last. */
  public long start(int range) {
    return range * (length / count) + Math.min(range, length % count);
  }

  public long size(int range) {
    return start(range + 1) - start(range);
  }

  /** The range that holds a number. */
  int rangeOf(long number) {
    long shorter = length / count;
    long longer = length % count;
    long boundary = longer * (shorter + 1);
    return (int)
        (number < boundary ? number / (shorter + 1) : longer + (number - boundary) / shorter);
  }
}
