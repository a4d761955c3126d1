package dev.triptych.core.data;

import java.util.Arrays;

/** Assigns one-byte codes to doubles. Not thread-safe. */
final class ValueDictionary {
  static final int MAX_CODES = 256;
  private static final int HASH_BITS = 11;

  private final double[] values = new double[MAX_CODES];
  private final long[] keys = new long[1 << HASH_BITS];
  private final int[] codesPlusOne = new int[1 << HASH_BITS];
  private int size;

  /** Returns the value's code, or −1 if it is new and all codes are taken. */
  int codeOf(double value) {
    long bits = Double.doubleToRawLongBits(value);
    int slot = (int) (((bits ^ (bits >>> 32)) * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - HASH_BITS));
    while (codesPlusOne[slot] != 0 && keys[slot] != bits) {
      slot = (slot + 1) & (keys.length - 1);
    }
    if (codesPlusOne[slot] == 0 && size < MAX_CODES) {
      keys[slot] = bits;
      values[size++] = value;
      codesPlusOne[slot] = size;
    }
    return codesPlusOne[slot] - 1;
  }

  double[] values() {
    return Arrays.copyOf(values, size);
  }
}
