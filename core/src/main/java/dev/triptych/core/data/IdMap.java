package dev.triptych.core.data;

import java.io.Serializable;
import java.util.Arrays;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * Maps {@link Id}s to numbers, such as counts, without an object per entry. Entries have positions
 * in the order of their insertion. Hashes only place them: keys are compared in full.
 *
 * <p>Any threads may read a map that no longer changes. A plain class, for Kryo.
 */
public final class IdMap implements Serializable {
  private static final long serialVersionUID = 1L;

  /** The keys to {@link #prefetch} at once. */
  public static final int TILE = 128;

  private static final long HIGH_BITS = -1L << 32;

  private int size;
  private int[] tags;
  private long[] values;
  private long[] numbers;

  // Entry k has the bytes starts[k]..starts[k + 1]. Empty until there is a text.
  private int[] starts = {};
  private byte[] text = {};

  // Open addressing: the high bits of the hash, and the position plus 1. Built on first use.
  private transient volatile long @Nullable [] slots;

  /** Creates an empty map with room for so many entries. */
  public IdMap(int capacity) {
    tags = new int[capacity];
    values = new long[capacity];
    numbers = new long[capacity];
  }

  public int size() {
    return size;
  }

  /** Removes all entries, and keeps their room. */
  public void clear() {
    size = 0;
    Arrays.fill(index(), 0);
  }

  public int numTextBytes() {
    return starts.length == 0 ? 0 : starts[size];
  }

  public long numberAt(int position) {
    return numbers[position];
  }

  public void setNumber(int position, long number) {
    numbers[position] = number;
  }

  /** Sets a key to that of an entry, and returns it. */
  public Id keyAt(int position, Id key) {
    key.tag = tags[position];
    key.value = values[position];
    if (key.isText()) {
      key.text = text;
      key.from = starts[position];
      key.to = starts[position + 1];
    }
    return key;
  }

  /** Returns the position of a key, or -1. */
  public int find(Id key) {
    long[] table = index();
    return (int) table[slotOf(key, Id.hash(key.tag, key.value), table)] - 1;
  }

  /** Returns the position of each key of another map, or -1. */
  public int[] findAll(IdMap keys) {
    return lookUp(keys, this::find);
  }

  private int[] lookUp(IdMap keys, ToIntFunction<Id> position) {
    int[] positions = new int[keys.size];
    long[] hashes = new long[TILE];
    Id key = new Id();
    for (int first = 0; first < keys.size; first += TILE) {
      int count = Math.min(TILE, keys.size - first);
      for (int k = 0; k < count; k++) {
        hashes[k] = keys.hashAt(first + k);
      }
      prefetch(hashes, count);
      for (int k = first; k < first + count; k++) {
        positions[k] = position.applyAsInt(keys.keyAt(k, key));
      }
    }
    return positions;
  }

  /**
   * Overlaps the cache misses of looking up the first of these {@linkplain Id#hash hashes}; see
   * {@link Prefetch}.
   */
  public void prefetch(long[] hashes, int count) {
    long[] table = index();
    long bits = 0;
    for (int k = 0; k < count; k++) {
      bits += table[(int) hashes[k] & (table.length - 1)];
    }
    for (int k = 0; size > 0 && k < count; k++) {
      int stored = (int) table[(int) hashes[k] & (table.length - 1)];
      int position = stored - Integer.signum(stored);
      bits += values[position] + tags[position];
    }
    Prefetch.consume(bits);
  }

  /** Returns the position of a key, which gets the number 0 if it is new. */
  public int add(Id key) {
    long[] table = index();
    long hash = Id.hash(key.tag, key.value);
    int slot = slotOf(key, hash, table);
    if (table[slot] != 0) {
      return (int) table[slot] - 1;
    }
    append(key, 0);
    table[slot] = (hash & HIGH_BITS) | size;
    if (2L * size > table.length) {
      slots = null;
    }
    return size - 1;
  }

  private int slotOf(Id key, long hash, long[] table) {
    int mask = table.length - 1;
    int slot = (int) hash & mask;
    while (table[slot] != 0
        && !(((table[slot] ^ hash) & HIGH_BITS) == 0 && isAt((int) table[slot] - 1, key))) {
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  private boolean isAt(int k, Id key) {
    return values[k] == key.value
        && tags[k] == key.tag
        && (!key.isText()
            || Arrays.equals(text, starts[k], starts[k + 1], key.text, key.from, key.to));
  }

  private long[] index() {
    long[] table = slots;
    if (table == null) {
      table = new long[4 * Integer.highestOneBit(Math.max(4, Math.max(size, tags.length - 1)))];
      for (int k = 0; k < size; k++) {
        long hash = hashAt(k);
        int slot = (int) hash & (table.length - 1);
        while (table[slot] != 0) {
          slot = (slot + 1) & (table.length - 1);
        }
        table[slot] = (hash & HIGH_BITS) | (k + 1);
      }
      slots = table;
    }
    return table;
  }

  private long hashAt(int position) {
    return Id.hash(tags[position], values[position]);
  }

  private void append(Id key, long number) {
    if (size == tags.length) {
      int capacity = Math.max(16, Math.multiplyExact(2, size));
      tags = Arrays.copyOf(tags, capacity);
      values = Arrays.copyOf(values, capacity);
      numbers = Arrays.copyOf(numbers, capacity);
    }
    if (key.isText() || starts.length > 0) {
      appendText(key, key.isText() ? key.to - key.from : 0);
    }
    tags[size] = key.tag;
    values[size] = key.value;
    numbers[size++] = number;
  }

  private void appendText(Id key, int length) {
    if (starts.length <= tags.length) {
      starts = Arrays.copyOf(starts, tags.length + 1);
    }
    int end = Math.addExact(starts[size], length);
    if (end > text.length) {
      text =
          Arrays.copyOf(text, (int) Math.max(end, Math.min(1.5 * end, ExampleBlock.MAX_ENTRIES)));
    }
    System.arraycopy(key.text, key.from, text, starts[size], length);
    starts[size + 1] = end;
  }

  /** Returns a map of the entries at these distinct positions, in this order. */
  public IdMap pick(int[] positions) {
    IdMap picked = new IdMap(positions.length);
    Id key = new Id();
    for (int position : positions) {
      picked.append(keyAt(position, key), numbers[position]);
    }
    return picked;
  }

  /** Adds the entries of another map. The numbers of a common key are summed. */
  public void addAll(IdMap other) {
    int[] positions = lookUp(other, this::add);
    for (int k = 0; k < positions.length; k++) {
      numbers[positions[k]] += other.numbers[k];
    }
  }

  /** Returns the positions of the keys in each of so many equal ranges of hashes. */
  public int[][] buckets(int count) {
    int[] bucketOf = new int[size];
    for (int k = 0; k < size; k++) {
      bucketOf[k] = (int) (((hashAt(k) >>> 32) * count) >>> 32);
    }
    return grouped(bucketOf, count);
  }

  private static int[][] grouped(int[] groupOf, int count) {
    int[] sizes = new int[count];
    for (int group : groupOf) {
      sizes[group]++;
    }
    int[][] groups = new int[count][];
    Arrays.setAll(groups, group -> new int[sizes[group]]);
    for (int k = groupOf.length - 1; k >= 0; k--) {
      groups[groupOf[k]][--sizes[groupOf[k]]] = k;
    }
    return groups;
  }

  /**
   * Returns the entries by column and then by hash. So the order of all keys depends neither on
   * their insertion nor on the number of {@link #buckets}.
   */
  public IdMap sorted(int numColumns) {
    long[] order = new long[size];
    Arrays.setAll(order, k -> (hashAt(k) >>> 32) << 31 | k);
    Arrays.sort(order);
    int[] byHash = new int[size];
    Id key = new Id();
    Id earlier = new Id();
    for (int k = 0; k < size; k++) {
      int position = (int) order[k] & Integer.MAX_VALUE;
      int at = k;
      while (at > 0
          && order[at - 1] >>> 31 == order[k] >>> 31
          && keyAt(position, key).compareTo(keyAt(byHash[at - 1], earlier)) < 0) {
        byHash[at] = byHash[at - 1];
        at--;
      }
      byHash[at] = position;
    }
    int[] columnOf = Arrays.stream(byHash).map(k -> keyAt(k, key).column()).toArray();
    return pick(
        Arrays.stream(grouped(columnOf, numColumns))
            .flatMapToInt(Arrays::stream)
            .map(k -> byHash[k])
            .toArray());
  }

  /** Returns a hash of the keys in their order. */
  public long checksum() {
    long sum = size;
    for (int k = 0; k < size; k++) {
      sum = 31 * sum + hashAt(k);
    }
    return sum;
  }
}
