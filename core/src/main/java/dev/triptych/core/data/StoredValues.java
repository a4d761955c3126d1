package dev.triptych.core.data;

import java.io.Serializable;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A sequence of doubles in one of three lossless encodings: nothing if all are 1, one byte each if
 * at most 256 are distinct (ones mixed with counts, pixels), or eight bytes each. Immutable.
 */
final class StoredValues implements Serializable {
  private static final long serialVersionUID = 1L;

  private static final int MAX_CODES = 256;
  private static final int HASH_BITS = 11;

  // The values, or the dictionary if there are codes. Null if all values are 1.
  final double @Nullable [] table;
  final byte @Nullable [] codes;

  private StoredValues(double @Nullable [] table, byte @Nullable [] codes) {
    this.table = table;
    this.codes = codes;
  }

  /** Wraps an array without examining it; null stands for ones. */
  static StoredValues of(double @Nullable [] values) {
    return new StoredValues(values, null);
  }

  /** Copies the first {@code length} values into the smallest encoding. */
  static StoredValues compress(double[] values, int length) {
    if (areOnes(values, length)) {
      return of(null);
    }
    double[] dictionary = new double[MAX_CODES];
    long[] keys = new long[1 << HASH_BITS];
    int[] codesPlusOne = new int[keys.length];
    byte[] codes = new byte[length];
    int size = 0;
    for (int e = 0; e < length; e++) {
      long bits = Double.doubleToRawLongBits(values[e]);
      int slot = (int) (((bits ^ (bits >>> 32)) * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - HASH_BITS));
      while (codesPlusOne[slot] != 0 && keys[slot] != bits) {
        slot = (slot + 1) & (keys.length - 1);
      }
      if (codesPlusOne[slot] == 0) {
        if (size == MAX_CODES) {
          return of(Arrays.copyOf(values, length));
        }
        keys[slot] = bits;
        dictionary[size++] = values[e];
        codesPlusOne[slot] = size;
      }
      codes[e] = (byte) (codesPlusOne[slot] - 1);
    }
    return new StoredValues(Arrays.copyOf(dictionary, size), codes);
  }

  /** Returns null if all values are 1, else the array itself. */
  static double @Nullable [] unlessOnes(double @Nullable [] values) {
    return values == null || areOnes(values, values.length) ? null : values;
  }

  private static boolean areOnes(double[] values, int length) {
    for (int e = 0; e < length; e++) {
      if (values[e] != 1) {
        return false;
      }
    }
    return true;
  }

  boolean areOnes() {
    return table == null;
  }

  boolean areCoded() {
    return codes != null;
  }

  StoredValues compressed() {
    return table == null || codes != null ? this : compress(table, table.length);
  }

  double get(int index) {
    if (table == null) {
      return 1;
    }
    return codes == null ? table[index] : table[codes[index] & 0xFF];
  }

  /** Returns the backing array of values that are neither implicit nor coded. */
  double[] array() {
    if (table == null || codes != null) {
      throw new IllegalStateException("the values are not stored as an array");
    }
    return table;
  }

  void copyTo(int from, double[] target, int at, int length) {
    if (table != null && codes == null) {
      System.arraycopy(table, from, target, at, length);
      return;
    }
    for (int k = 0; k < length; k++) {
      target[at + k] = get(from + k);
    }
  }

  long numBytes() {
    return (table == null ? 0 : (long) Double.BYTES * table.length)
        + (codes == null ? 0 : codes.length);
  }
}
