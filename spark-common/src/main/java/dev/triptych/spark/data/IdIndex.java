package dev.triptych.spark.data;

import dev.triptych.core.data.IndexPermutation;
import java.io.Serializable;
import org.jspecify.annotations.Nullable;

/**
 * Numbers the IDs of users or items in a seeded random order, so that every range of numbers is a
 * random sample. Thread-safe.
 */
final class IdIndex implements Serializable {
  private static final long serialVersionUID = 1L;

  /** By number. */
  final int[] ids;

  // Open addressing: the number plus 1 in the high half of a slot, and the ID in the low half.
  private transient volatile long @Nullable [] slots;

  IdIndex(int[] distinct, long seed) {
    ids = new int[distinct.length];
    IndexPermutation order = new IndexPermutation(distinct.length, seed);
    for (int k = 0; k < ids.length; k++) {
      ids[(int) order.apply(k)] = distinct[k];
    }
  }

  /** Returns -1 for an unknown ID. */
  int numberOf(int id) {
    long[] table = slots;
    if (table == null) {
      table = new long[Math.multiplyExact(4, Integer.highestOneBit(ids.length))];
      for (int number = 0; number < ids.length; number++) {
        table[find(table, ids[number])] =
            ((number + 1L) << 32) | Integer.toUnsignedLong(ids[number]);
      }
      slots = table;
    }
    return (int) (table[find(table, id)] >>> 32) - 1;
  }

  private static int find(long[] table, int id) {
    int slot = (id * 0x9E3779B9) >>> Integer.numberOfLeadingZeros(table.length - 1);
    while (table[slot] != 0 && (int) table[slot] != id) {
      slot = (slot + 1) & (table.length - 1);
    }
    return slot;
  }
}
