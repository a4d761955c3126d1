package dev.triptych.core.kernel;

/**
 * Dense inner loops. Each leaves whole vectors to {@link VectorKernels} and does the rest itself,
 * which is everything in a JVM without the Vector API or {@link Fma}. Element-wise results are the
 * same either way, whereas sums can differ in their last digits.
 */
public final class Kernels {
  /** A multiple of the doubles in a vector register. Padding to it avoids scalar remainders. */
  public static final int BLOCK = 8;

  static final boolean HAS_VECTORS =
      ModuleLayer.boot().findModule("jdk.incubator.vector").isPresent()
          && Fma.IS_FAST_ON_VECTORS
          && BLOCK % VectorKernels.LANES == 0;

  /** The JIT compiler emulates the Vector API until a method has been called some hundred times. */
  private static final int CHUNK = 512;

  /** Beyond this, the logistic function is within 5e-18 of 0 or 1. */
  private static final double SATURATED = 40;

  private static final double SMALLEST_EXPONENT = -706;
  private static final double ROUNDER = 0x1.8p52;
  private static final double LOG2_E = 0x1.71547652b82fep0;

  // The first part has so few bits that its products with exponents are exact.
  private static final double LN2_HIGH = 0x1.62e42feep-1;
  private static final double LN2_LOW = 0x1.a39ef35793c76p-33;

  private Kernels() {}

  /** y[yAt + i] += a · x[xAt + i] for i below the length. */
  public static void axpy(double a, double[] x, int xAt, double[] y, int yAt, int length) {
    int i = 0;
    for (int end = vectorized(length); i < end; ) {
      i += VectorKernels.axpy(a, x, xAt + i, y, yAt + i, Math.min(CHUNK, end - i));
    }
    for (; i < length; i++) {
      y[yAt + i] += a * x[xAt + i];
    }
  }

  /**
   * y[yAt + i] += x[xAt + i]. Short rows take no loop, whose setup would cost more than the sums.
   */
  public static void add(double[] x, int xAt, double[] y, int yAt, int length) {
    if (length >= 16) {
      axpy(1, x, xAt, y, yAt, length);
      return;
    }
    if ((length & 8) != 0) {
      addFour(x, xAt, y, yAt);
      addFour(x, xAt + 4, y, yAt + 4);
    }
    if ((length & 4) != 0) {
      addFour(x, xAt + (length & 8), y, yAt + (length & 8));
    }
    if ((length & 2) != 0) {
      addTwo(x, xAt + (length & 12), y, yAt + (length & 12));
    }
    if ((length & 1) != 0) {
      y[yAt + length - 1] += x[xAt + length - 1];
    }
  }

  private static void addFour(double[] x, int xAt, double[] y, int yAt) {
    addTwo(x, xAt, y, yAt);
    addTwo(x, xAt + 2, y, yAt + 2);
  }

  private static void addTwo(double[] x, int xAt, double[] y, int yAt) {
    y[yAt] += x[xAt];
    y[yAt + 1] += x[xAt + 1];
  }

  /** Returns Σ x[xAt + i] · y[yAt + i] over i below the length. */
  public static double dot(double[] x, int xAt, double[] y, int yAt, int length) {
    int i = vectorized(length);
    double sum = i == 0 ? 0 : VectorKernels.dot(x, xAt, y, yAt, i);
    for (; i < length; i++) {
      sum += x[xAt + i] * y[yAt + i];
    }
    return sum;
  }

  /**
   * Adds a row to the running statistics of each column by Welford's update, and returns true if it
   * has a zero.
   */
  public static boolean addMoments(
      double[] row,
      double weight,
      double[] weights,
      double[] means,
      double[] squares,
      double[] minima,
      double[] maxima) {
    // The JIT compiler vectorizes these loops. The Vector API would be emulated until then, which
    // in a new JVM takes longer than this single pass over the data.
    for (int j = 0; j < row.length; j++) {
      weights[j] += weight;
    }
    for (int j = 0; j < row.length; j++) {
      double delta = row[j] - means[j];
      double mean = means[j] + delta * (weight / weights[j]);
      squares[j] += weight * delta * (row[j] - mean);
      means[j] = mean;
    }
    for (int j = 0; j < row.length; j++) {
      minima[j] = Math.min(minima[j], row[j]);
    }
    for (int j = 0; j < row.length; j++) {
      maxima[j] = Math.max(maxima[j], row[j]);
    }
    for (double value : row) {
      if (value == 0) {
        return true;
      }
    }
    return false;
  }

  /** Returns the part of a length that fills whole vectors. */
  static int vectorized(int length) {
    return HAS_VECTORS ? length & -VectorKernels.LANES : 0;
  }

  /**
   * Applies the logistic function in place, to about 13 digits. It takes e^x as the 256th power of
   * a Taylor polynomial, in loops that are short enough for the JIT compiler to vectorize.
   */
  public static void sigmoid(double[] values, int length) {
    for (int i = 0; i < length; i++) {
      values[i] = Math.min(Math.max(values[i], -SATURATED), SATURATED) * (-1.0 / 256);
    }
    for (int i = 0; i < length; i++) {
      double x = values[i];
      double high = 1.0 / 720 + x * (1.0 / 5040 + x * (1.0 / 40320 + x * (1.0 / 362880)));
      values[i] =
          1 + x * (1 + x * (0.5 + x * (1.0 / 6 + x * (1.0 / 24 + x * (1.0 / 120 + x * high)))));
    }
    for (int i = 0; i < length; i++) {
      double x = values[i] * values[i];
      x *= x;
      x *= x;
      x *= x;
      x *= x;
      x *= x;
      x *= x;
      values[i] = 1 / (1 + x * x);
    }
  }

  /**
   * Replaces values of at most 0 by their exponentials, to within two units in the last place, and
   * at least e^−706. Overwrites as many entries of {@code work}. Its loops are short enough for the
   * JIT compiler to vectorize, which it does not do with {@link Math#exp}.
   */
  public static void exp(double[] values, int length, double[] work) {
    // e^x = 2^k e^r with |r| ≤ ln(2) / 2. Adding ROUNDER leaves k in the lowest bits.
    for (int i = 0; i < length; i++) {
      values[i] = Math.max(values[i], SMALLEST_EXPONENT);
    }
    for (int i = 0; i < length; i++) {
      work[i] = values[i] * LOG2_E + ROUNDER;
    }
    for (int i = 0; i < length; i++) {
      double k = work[i] - ROUNDER;
      values[i] = ((values[i] - k * LN2_HIGH) - k * LN2_LOW) * 0.25;
    }
    for (int i = 0; i < length; i++) {
      double x = values[i];
      double high = 1.0 / 720 + x * (1.0 / 5040 + x * (1.0 / 40320 + x * (1.0 / 362880)));
      values[i] = x * (1 + x * (0.5 + x * (1.0 / 6 + x * (1.0 / 24 + x * (1.0 / 120 + x * high)))));
    }
    for (int i = 0; i < length; i++) {
      // From e^(r/4) − 1 to e^(r/2) − 1 to e^r.
      double half = values[i] * (2 + values[i]);
      values[i] = 1 + half * (2 + half);
    }
    for (int i = 0; i < length; i++) {
      values[i] *= Double.longBitsToDouble((Double.doubleToRawLongBits(work[i]) + 1023) << 52);
    }
  }

  /** Returns false if a value is NaN or larger in magnitude than the bound. */
  public static boolean isBounded(double[] values, double bound) {
    for (double value : values) {
      if (!(Math.abs(value) <= bound)) {
        return false;
      }
    }
    return true;
  }
}
