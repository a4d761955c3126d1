package dev.triptych.core.data;

import java.io.Serializable;
import java.util.Arrays;

/**
 * In which share p_j of all examples the feature in column j of a block is stored. Sparse
 * mini-batch gradients weigh the regularizer by 1/p_j. Thread-safe.
 */
public final class FeatureFrequency implements Serializable {
  private final long numExamples;
  private final long[] counts;

  /** {@code counts[j]} of {@code numExamples} examples store feature j. */
  public FeatureFrequency(long numExamples, int[] counts) {
    this(numExamples, Arrays.stream(counts).asLongStream().toArray());
  }

  /** Takes over counts that may exceed the range of an int. */
  public FeatureFrequency(long numExamples, long[] counts) {
    this.numExamples = numExamples;
    this.counts = counts;
  }

  /** How many examples store the feature. */
  public int count(int feature) {
    return Math.toIntExact(counts[feature]);
  }

  /** 1/p_j for a feature that some example stores. */
  public double inverse(int feature) {
    return (double) numExamples / counts[feature];
  }

  /**
   * max 1/p_j over the features that occur: how much a rare feature's share of the regularizer is
   * magnified.
   */
  public double maxInverse() {
    long rarest = Long.MAX_VALUE;
    for (long count : counts) {
      if (count > 0) {
        rarest = Math.min(rarest, count);
      }
    }
    return rarest == Long.MAX_VALUE ? 1 : (double) numExamples / rarest;
  }
}
