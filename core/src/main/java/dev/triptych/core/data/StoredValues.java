package dev.triptych.core.data;

import java.io.Serializable;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A sequence of doubles in one of three lossless encodings: nothing if all are 1, one byte each if
 * at most 256 are distinct (ones mixed with counts, pixels), or eight bytes each. Immutable.
 */
final class StoredValues implements Serializable {
  private static final long serialVersionUID = 1L;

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
    ValueDictionary dictionary = new ValueDictionary();
    byte[] codes = new byte[length];
    for (int e = 0; e < length; e++) {
      int code = dictionary.codeOf(values[e]);
      if (code < 0) {
        return of(Arrays.copyOf(values, length));
      }
      codes[e] = (byte) code;
    }
    return new StoredValues(dictionary.values(), codes);
  }

  /**
   * Copies row {@code rowOf[i]} of source {@code sourceOf[i]} to {@code offsets[i]} without
   * decoding it.
   *
   * @return null unless all sources are coded and their dictionaries fit into one
   */
  static @Nullable StoredValues gatherCodes(
      List<ExampleBlock> sources, int[] sourceOf, int[] rowOf, int[] offsets) {
    if (sources.isEmpty() || !sources.get(0).rows().values.areCoded()) {
      return null;
    }
    double[] table = sources.get(0).rows().values.table;
    // Maps each source's codes to those of the merged dictionary, in which the first source keeps
    // its own.
    byte[][] recoded = new byte[sources.size()][ValueDictionary.MAX_CODES];
    if (sources.size() > 1) {
      ValueDictionary merged = new ValueDictionary();
      for (int s = 0; s < recoded.length; s++) {
        if (!sources.get(s).rows().values.recode(merged, recoded[s])) {
          return null;
        }
      }
      table = merged.values();
    }
    byte[] codes = new byte[offsets[rowOf.length]];
    for (int i = 0; i < rowOf.length; i++) {
      RowStorage source = sources.get(sourceOf[i]).rows();
      byte[] from = Objects.requireNonNull(source.values.codes);
      int start = source.start(rowOf[i]);
      int at = offsets[i];
      int length = offsets[i + 1] - at;
      if (sourceOf[i] == 0) {
        System.arraycopy(from, start, codes, at, length);
      } else {
        byte[] map = recoded[sourceOf[i]];
        for (int k = 0; k < length; k++) {
          codes[at + k] = map[from[start + k] & 0xFF];
        }
      }
    }
    return new StoredValues(table, codes);
  }

  private boolean recode(ValueDictionary merged, byte[] map) {
    if (table == null || codes == null) {
      return false;
    }
    for (int k = 0; k < table.length; k++) {
      int code = merged.codeOf(table[k]);
      if (code < 0) {
        return false;
      }
      map[k] = (byte) code;
    }
    return true;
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
    if (table == null) {
      Arrays.fill(target, at, at + length, 1);
    } else if (codes == null) {
      System.arraycopy(table, from, target, at, length);
    } else {
      for (int k = 0; k < length; k++) {
        target[at + k] = table[codes[from + k] & 0xFF];
      }
    }
  }

  void copyTo(int from, float[] target, int at, int length) {
    if (table == null) {
      Arrays.fill(target, at, at + length, 1);
      return;
    }
    for (int k = 0; k < length; k++) {
      target[at + k] = (float) get(from + k);
    }
  }

  /** target[k] += factor · get(from + k). */
  void addScaled(int from, int length, double factor, double[] target) {
    if (table == null || codes == null) {
      for (int k = 0; k < length; k++) {
        target[k] += factor * get(from + k);
      }
      return;
    }
    // A table with an entry for every byte needs no bounds check.
    double[] products = new double[ValueDictionary.MAX_CODES];
    for (int code = 0; code < table.length; code++) {
      products[code] = factor * table[code];
    }
    for (int k = 0; k < length; k++) {
      target[k] += products[codes[from + k] & 0xFF];
    }
  }

  /** Returns Σ_k factors[k] · get(from + k). */
  double dot(int from, int length, double[] factors) {
    double sum = 0;
    int k = 0;
    if (table != null && codes != null) {
      double[] padded = Arrays.copyOf(table, ValueDictionary.MAX_CODES);
      for (; k < length - 3; k += 4) {
        sum +=
            factors[k] * padded[codes[from + k] & 0xFF]
                + factors[k + 1] * padded[codes[from + k + 1] & 0xFF]
                + (factors[k + 2] * padded[codes[from + k + 2] & 0xFF]
                    + factors[k + 3] * padded[codes[from + k + 3] & 0xFF]);
      }
    }
    for (; k < length - 1; k += 2) {
      sum += factors[k] * get(from + k) + factors[k + 1] * get(from + k + 1);
    }
    return k < length ? sum + factors[k] * get(from + k) : sum;
  }

  long numBytes() {
    return (table == null ? 0 : (long) Double.BYTES * table.length)
        + (codes == null ? 0 : codes.length);
  }

  /** Assigns one-byte codes to doubles. Not thread-safe. */
  private static final class ValueDictionary {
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
}
