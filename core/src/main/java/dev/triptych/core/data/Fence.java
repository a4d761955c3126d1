package dev.triptych.core.data;

import java.io.Serializable;

/**
 * The range outside which a value is an outlier. It is measured from quantiles, which outliers
 * cannot move, and leaves room for long tails: normal values would have to lie 23 standard
 * deviations from their mean. Zero is never an outlier, because sparse data does not store it.
 */
public record Fence(double low, double high) implements Serializable {
  /** The share of the values at either end that may be errors. */
  public static final double FEW = 0.005;

  /** In distances between the two quantiles. */
  private static final double REACH = 4;

  /** Fewer non-zero values do not show what is usual. */
  public static final int MIN_VALUES = 32;

  /** Returns how many of the sorted values precede the lower quantile, and follow the upper. */
  static long numBeyond(long count, double share) {
    return 1 + (long) Math.ceil(share * (double) count);
  }

  /**
   * Returns the fence around two quantiles.
   *
   * @param spansZero whether the size of the values matters, and not only their spread
   */
  static Fence around(double lower, double upper, boolean spansZero) {
    boolean fromZero = spansZero || lower == upper;
    double from = fromZero ? Math.min(0, lower) : lower;
    double to = fromZero ? Math.max(0, upper) : upper;
    return new Fence(from - REACH * (to - from), to + REACH * (to - from));
  }

  /** Returns the fence of ascending values, of which this share at either end may be outliers. */
  public static Fence of(double[] sorted, double share, boolean spansZero) {
    int beyond = (int) numBeyond(sorted.length, share);
    return around(sorted[beyond], sorted[sorted.length - 1 - beyond], spansZero);
  }

  public boolean admits(double value) {
    return value == 0 || (low <= value && value <= high);
  }

  /** Returns the nearest value that is no outlier. */
  public double limit(double value) {
    return value == 0 ? value : Math.max(low, Math.min(high, value));
  }

  /** Returns the weight that gives a value the leverage of one on the fence, or 1 within it. */
  public double weight(double value) {
    return admits(value) ? 1 : Math.pow((high - center()) / (value - center()), 2);
  }

  /** Returns the value itself, or in place of an outlier the center of the usual values. */
  public double damp(double value) {
    return admits(value) ? value : center();
  }

  private double center() {
    return low / 2 + high / 2;
  }
}
