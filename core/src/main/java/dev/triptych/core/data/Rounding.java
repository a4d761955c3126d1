package dev.triptych.core.data;

/** Rounds statistics, so that the order in which Spark merged them does not show in results. */
public final class Rounding {
  private static final int BITS = 20;

  private Rounding() {}

  /** Rounds {@code value} to about a millionth of {@code size}. */
  public static double relativeTo(double size, double value) {
    if (size == 0) {
      return value;
    }
    // A large mean has fewer reliable digits than a small deviation would ask for.
    int exponent = Math.max(Math.getExponent(size), Math.getExponent(value) - BITS) - BITS;
    return Math.scalb(Math.rint(Math.scalb(value, -exponent)), exponent);
  }
}
