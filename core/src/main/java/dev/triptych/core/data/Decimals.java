package dev.triptych.core.data;

import java.nio.charset.StandardCharsets;

/** Reads decimal numbers from bytes: exact, and without garbage for numbers of ordinary length. */
public final class Decimals {
  private static final long MAX_EXACT = 1L << 53;
  private static final int MAX_LENGTH = 18;
  private static final String CHARACTERS = "0123456789.+-eE";
  private static final double[] POWERS_OF_TEN = {
    1e0, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15, 1e16,
    1e17, 1e18
  };

  private Decimals() {}

  /**
   * The number written in {@code text[from..to)}: optional sign, digits with an optional point,
   * optional exponent. Correctly rounded: a quotient of two exact doubles where that is enough
   * (Clinger, How to read floating point numbers accurately, PLDI 1990), else {@link
   * Double#parseDouble}.
   *
   * @return NaN when the text is no such number, an infinity when it is too large for a double
   */
  public static double parse(byte[] text, int from, int to) {
    boolean negative = from < to && text[from] == '-';
    int start = negative || (from < to && text[from] == '+') ? from + 1 : from;
    long digits = 0;
    int point = to;
    int p = start;
    for (; p < Math.min(to, start + MAX_LENGTH); p++) {
      if (text[p] >= '0' && text[p] <= '9') {
        digits = digits * 10 + (text[p] - '0');
      } else if (text[p] == '.' && point == to) {
        point = p;
      } else {
        break;
      }
    }
    int numDigits = p - start - (point < to ? 1 : 0);
    if (p == to && numDigits > 0 && digits <= MAX_EXACT) {
      double magnitude = point == to ? digits : digits / POWERS_OF_TEN[to - point - 1];
      return negative ? -magnitude : magnitude;
    }
    for (int k = from; k < to; k++) {
      if (CHARACTERS.indexOf(text[k]) < 0) {
        return Double.NaN;
      }
    }
    try {
      return Double.parseDouble(new String(text, from, to - from, StandardCharsets.ISO_8859_1));
    } catch (NumberFormatException e) {
      return Double.NaN;
    }
  }
}
