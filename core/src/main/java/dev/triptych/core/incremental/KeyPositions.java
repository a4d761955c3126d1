package dev.triptych.core.incremental;

import dev.triptych.core.data.IndexPermutation;
import java.util.Arrays;

/** Numbers keys in the order in which they are added, by open addressing. Not thread-safe. */
final class KeyPositions {
  private long[] keys = new long[8];
  // One more than a key's position, or 0 if free. At most half of the slots are used.
  private int[] slots = new int[16];
  private int size;

  int size() {
    return size;
  }

  long keyAt(int position) {
    return keys[position];
  }

  /** Returns −1 for an unknown key. */
  int positionOf(long key) {
    return slots[slotOf(key)] - 1;
  }

  /** Returns the key's position, which is the next one if the key is new. */
  int add(long key) {
    if (size == keys.length) {
      grow();
    }
    int slot = slotOf(key);
    if (slots[slot] == 0) {
      keys[size++] = key;
      slots[slot] = size;
    }
    return slots[slot] - 1;
  }

  private int slotOf(long key) {
    int mask = slots.length - 1;
    int slot = (int) IndexPermutation.mix(key) & mask;
    while (slots[slot] != 0 && keys[slots[slot] - 1] != key) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  private void grow() {
    slots = new int[Math.multiplyExact(4, size)];
    keys = Arrays.copyOf(keys, 2 * size);
    for (int position = 0; position < size; position++) {
      slots[slotOf(keys[position])] = position + 1;
    }
  }
}
