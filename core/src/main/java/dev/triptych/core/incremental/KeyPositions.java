package dev.triptych.core.incremental;

import dev.triptych.core.data.IndexPermutation;
import java.util.Arrays;

/**
 * Numbers keys in the order in which they are added. Hashing costs a cache miss for each key, so
 * keys are hashed only when one is looked up out of that order. Not thread-safe, even for lookups.
 */
final class KeyPositions {
  private long[] keys = new long[8];
  private int size;
  // By open addressing, one more than a key's position, or 0 if free. At most half are used.
  private int[] slots = new int[2];
  private int numHashed;
  // The position after the latest one that was found.
  private int next;

  int size() {
    return size;
  }

  long keyAt(int position) {
    return keys[position];
  }

  /** Adds a key, which must be new, and returns its position. */
  int append(long key) {
    if (size == keys.length) {
      keys = Arrays.copyOf(keys, Math.multiplyExact(2, size));
    }
    keys[size] = key;
    return size++;
  }

  /** Returns −1 for an unknown key. */
  int positionOf(long key) {
    if (next < size && keys[next] == key) {
      return next++;
    }
    hashAll();
    int position = slots[slotOf(key)] - 1;
    next = position < 0 ? next : position + 1;
    return position;
  }

  private void hashAll() {
    if (size > slots.length / 2) {
      slots = new int[Math.multiplyExact(4, Integer.highestOneBit(size))];
      numHashed = 0;
    }
    for (; numHashed < size; numHashed++) {
      slots[slotOf(keys[numHashed])] = numHashed + 1;
    }
  }

  private int slotOf(long key) {
    int mask = slots.length - 1;
    int slot = (int) IndexPermutation.mix(key) & mask;
    while (slots[slot] != 0 && keys[slots[slot] - 1] != key) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }
}
