package dev.triptych.core.data;

import static dev.triptych.core.Arguments.check;

import java.io.Serializable;
import java.util.Objects;

/**
 * A seeded pseudo-random permutation π of 0..n−1 that is never stored: a Feistel network of six
 * rounds over the next power of four, walked until the value falls below n (Black and Rogaway,
 * Ciphers with arbitrary finite domains, CT-RSA 2002). It shuffles data that no single machine
 * holds, and depends only on (n, seed). Immutable and thread-safe.
 */
public final class IndexPermutation implements Serializable {
  private static final int ROUNDS = 6;
  private static final int WALKS_AT_ONCE = 1024;

  private final long size;
  private final int halfBits;
  private final long mask;
  private final long[] keys = new long[ROUNDS];

  /** A permutation of {@code size ≥ 1} indices. */
  public IndexPermutation(long size, long seed) {
    check(size >= 1 && size <= 1L << 62, "size must be in [1, 2^62], got %s", size);
    this.size = size;
    int bits = 64 - Long.numberOfLeadingZeros(size - 1);
    this.halfBits = Math.max(1, (bits + 1) / 2);
    this.mask = (1L << halfBits) - 1;
    long state = seed;
    for (int r = 0; r < ROUNDS; r++) {
      state += 0x9E3779B97F4A7C15L;
      keys[r] = mix(state);
    }
  }

  /** π(index). */
  public long apply(long index) {
    if (index < 0 || index >= size) {
      throw new IndexOutOfBoundsException(index + " is not in [0, " + size + ")");
    }
    long value = index;
    do {
      value = encipher(value);
    } while (value >= size);
    return value;
  }

  /** π⁻¹(position), for a position in range. */
  public long invert(long position) {
    long value = position;
    do {
      value = decipher(value);
    } while (value >= size);
    return value;
  }

  /** Replaces indices by π(index), several times faster than {@link #apply} on each. */
  public void applyAll(long[] indices) {
    walkAll(indices, false);
  }

  /** Replaces positions by π⁻¹(position). */
  public void invertAll(long[] positions) {
    walkAll(positions, true);
  }

  /** Takes one step of every unfinished walk per pass, so that the processor can overlap them. */
  private void walkAll(long[] values, boolean isInverse) {
    int[] pending = new int[Math.min(values.length, WALKS_AT_ONCE)];
    long[] walking = new long[pending.length];
    for (int first = 0; first < values.length; first += pending.length) {
      int count = Math.min(pending.length, values.length - first);
      for (int k = 0; k < count; k++) {
        pending[k] = first + k;
        walking[k] = Objects.checkIndex(values[first + k], size);
      }
      while (count > 0) {
        step(walking, count, isInverse);
        int unfinished = 0;
        for (int k = 0; k < count; k++) {
          long value = walking[k];
          values[pending[k]] = value;
          pending[unfinished] = pending[k];
          walking[unfinished] = value;
          unfinished += (int) ((size - 1 - value) >>> 63); // A branch would be unpredictable.
        }
        count = unfinished;
      }
    }
  }

  private void step(long[] values, int count, boolean isInverse) {
    for (int r = 0; r < ROUNDS; r++) {
      long key = keys[isInverse ? ROUNDS - 1 - r : r];
      for (int k = 0; k < count; k++) {
        values[k] = isInverse ? backward(values[k], key) : forward(values[k], key);
      }
    }
  }

  private long encipher(long value) {
    long result = value;
    for (long key : keys) {
      result = forward(result, key);
    }
    return result;
  }

  private long decipher(long value) {
    long result = value;
    for (int r = ROUNDS - 1; r >= 0; r--) {
      result = backward(result, keys[r]);
    }
    return result;
  }

  private long forward(long value, long key) {
    long right = value & mask;
    return (right << halfBits) | ((value >>> halfBits) ^ (mix(right ^ key) & mask));
  }

  private long backward(long value, long key) {
    long left = value >>> halfBits;
    return (((value ^ mix(left ^ key)) & mask) << halfBits) | left;
  }

  /** SplitMix64's finaliser (Steele, Lea and Flood, OOPSLA 2014). */
  public static long mix(long z) {
    long y = (z ^ z >>> 30) * 0xBF58476D1CE4E5B9L;
    y = (y ^ y >>> 27) * 0x94D049BB133111EBL;
    return y ^ y >>> 31;
  }
}
