package dev.triptych.spark.data;

import dev.triptych.core.data.IndexPermutation;
import java.io.Serializable;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.IntIterator;
import org.roaringbitmap.RoaringBitmap;

/**
 * Numbers the IDs of users or items in a seeded random order, so that every range of numbers is a
 * random sample. Thread-safe.
 */
final class IdIndex implements Serializable {
  private static final long serialVersionUID = 1L;

  private final RoaringBitmap distinct;
  private final long seed;
  private transient volatile int @Nullable [] ids;

  // Open addressing: the number plus 1 in the high half of a slot, and the ID in the low half.
  private transient volatile long @Nullable [] slots;

  IdIndex(RoaringBitmap distinct, long seed) {
    this.distinct = distinct;
    this.seed = seed;
  }

  /** Returns the IDs by number. A process that never asks holds only their compressed bitmap. */
  int[] ids() {
    int[] known = ids;
    return known != null ? known : number();
  }

  private synchronized int[] number() {
    if (ids == null) {
      int[] numbered = new int[distinct.getCardinality()];
      IndexPermutation order = new IndexPermutation(numbered.length, seed);
      IntIterator ascending = distinct.getIntIterator();
      for (int k = 0; k < numbered.length; k++) {
        numbered[(int) order.apply(k)] = ascending.next();
      }
      ids = numbered;
    }
    return ids;
  }

  private synchronized long[] hash() {
    if (slots == null) {
      int[] all = ids();
      long[] table = new long[Math.multiplyExact(4, Integer.highestOneBit(all.length))];
      for (int number = 0; number < all.length; number++) {
        table[find(table, all[number])] =
            ((number + 1L) << 32) | Integer.toUnsignedLong(all[number]);
      }
      slots = table;
    }
    return slots;
  }

  /** Returns -1 for an unknown ID. */
  int numberOf(int id) {
    long[] known = slots;
    long[] table = known != null ? known : hash();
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
