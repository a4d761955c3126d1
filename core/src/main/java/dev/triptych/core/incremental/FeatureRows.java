package dev.triptych.core.incremental;

import dev.triptych.core.codec.DamagedStateException;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import dev.triptych.core.data.IndexPermutation;
import dev.triptych.core.model.Model;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * What a learner knows about each feature, as one row per key. A row has four numbers about the
 * feature, then three for each of its weights: the weight, and the slope and curvature there of the
 * loss of all examples so far. Sums are as of the row's age. Rows share large arrays, because
 * millions of small objects would keep the garbage collector busy. Not thread-safe.
 */
public final class FeatureRows {
  /** The key of the intercepts. */
  static final long SHARED = -1;

  /** The key of the Hessian's off-diagonal entries, which follow the four numbers. */
  static final long COUPLING = -2;

  static final int AGE = 0;

  /** The weight of the rows in which the centered feature is stored, and its sums over them. */
  static final int COUNT = 1;

  static final int SUM = 2;
  static final int SQUARES = 3;
  static final int HEAD = 4;
  static final int SLOPE = 1;
  static final int CURVATURE = 2;

  private static final int PAGE_LENGTH = 1 << 13;

  private final KeyPositions positions = new KeyPositions();
  private final List<double[]> pages = new ArrayList<>();
  // Of every row except the coupling.
  private int length;
  private int rowsPerPage = 1;
  private double @Nullable [] coupling;

  /** Returns the position of a feature's weight in its row. */
  static int weightAt(int slot) {
    return HEAD + 3 * slot;
  }

  /** Returns the number of rows. */
  public int size() {
    return positions.size() + (coupling == null ? 0 : 1);
  }

  /** Returns a copy of a row, or null if the key is new. */
  public double @Nullable [] get(long key) {
    if (key == COUPLING) {
      return coupling == null ? null : coupling.clone();
    }
    int position = positions.positionOf(key);
    return position < 0 ? null : row(position);
  }

  private double[] row(int position) {
    return Arrays.copyOfRange(page(position), start(position), start(position) + length);
  }

  private double[] page(int position) {
    return pages.get(position / rowsPerPage);
  }

  private int start(int position) {
    return position % rowsPerPage * length;
  }

  /** Adds the row of a new key, with as many values as the other features have. */
  public void append(long key, double[] values, int from, int count) {
    if (key == COUPLING) {
      coupling = Arrays.copyOfRange(values, from, from + count);
    } else {
      set(-1, key, values, from, count);
    }
  }

  /** Replaces the row at a position, or adds one for −1. */
  private void set(int known, long key, double[] values, int from, int count) {
    if (!accepts(count)) {
      throw new IllegalArgumentException("expected a row of " + length + " numbers, got " + count);
    }
    length = count;
    rowsPerPage = Math.max(1, PAGE_LENGTH / Math.max(1, length));
    int position = known < 0 ? positions.append(key) : known;
    if (position / rowsPerPage == pages.size()) {
      pages.add(new double[rowsPerPage * length]);
    }
    System.arraycopy(values, from, page(position), start(position), length);
  }

  private boolean accepts(int count) {
    return positions.size() == 0 || count == length;
  }

  /** Sets all rows that the other has. */
  public void putAll(FeatureRows other) {
    for (int k = 0; k < other.positions.size(); k++) {
      long key = other.positions.keyAt(k);
      set(positions.positionOf(key), key, other.page(k), other.start(k), other.length);
    }
    coupling = other.coupling == null ? coupling : other.coupling;
  }

  /** Copies a row into zeros, with its sums faded until this age. A new key only gets the age. */
  void copyFaded(long key, double age, double[] into, int at) {
    double[] row = get(key);
    double fade = row == null || row[AGE] == age ? 1 : Math.pow(2, row[AGE] - age);
    for (int k = COUNT; row != null && k < row.length; k++) {
      boolean isWeight = key != COUPLING && k >= HEAD && (k - HEAD) % 3 == 0;
      into[at + k] = isWeight ? row[k] : row[k] * fade;
    }
    into[at + AGE] = age;
  }

  /** Returns the features in ascending order. */
  public long[] keys() {
    return IntStream.range(0, positions.size())
        .mapToLong(positions::keyAt)
        .filter(key -> key >= 0)
        .sorted()
        .toArray();
  }

  /** Returns the weights of a model over all {@link #keys}, for uncentered features. */
  public double[] weights(Model model, long[] keys, Totals totals) {
    int width = model.parametersPerFeature();
    double[] weights = new double[model.numParameters()];
    for (int k = 0; k <= keys.length; k++) {
      int position = positions.positionOf(k < keys.length ? keys[k] : SHARED);
      for (int slot = 0; slot < width && k * width + slot < weights.length; slot++) {
        weights[k * width + slot] = page(position)[start(position) + weightAt(slot)];
      }
    }
    double[] ones = new double[keys.length];
    Arrays.fill(ones, 1);
    return totals.change(model, keys, ones, 1).original(weights);
  }

  /** Writes these rows, and those of an earlier state that they do not replace. */
  public void writeTo(StateWriter out, FeatureRows earlier) throws IOException {
    BitSet kept = new BitSet();
    kept.set(0, earlier.positions.size());
    for (int k = 0; k < positions.size(); k++) {
      int replaced = earlier.positions.positionOf(positions.keyAt(k));
      if (replaced >= 0) {
        kept.clear(replaced);
      }
    }
    double[] latest = coupling == null ? earlier.coupling : coupling;
    out.putInt(positions.size() + kept.cardinality() + (latest == null ? 0 : 1));
    for (int k = 0; k < positions.size(); k++) {
      out.putLong(positions.keyAt(k)).putVector(row(k));
    }
    for (int k = kept.nextSetBit(0); k >= 0; k = kept.nextSetBit(k + 1)) {
      out.putLong(earlier.positions.keyAt(k)).putVector(earlier.row(k));
    }
    if (latest != null) {
      out.putLong(COUPLING).putVector(latest);
    }
    out.finish();
  }

  /** Reads what {@link #writeTo} wrote. */
  public static FeatureRows read(StateReader in) throws IOException {
    FeatureRows rows = new FeatureRows();
    for (int left = in.readCount(Integer.MAX_VALUE); left > 0; left--) {
      long key = in.readLong();
      double[] row = in.readVector(1 << 24);
      if (key != COUPLING && !rows.accepts(row.length)) {
        throw new DamagedStateException("its rows differ in length");
      }
      rows.append(key, row, 0, row.length);
    }
    in.finish();
    return rows;
  }

  /**
   * Numbers keys in the order in which they are added. Hashing costs a cache miss for each key, so
   * keys are hashed only when one is looked up out of that order. Not thread-safe, even for
   * lookups.
   */
  private static final class KeyPositions {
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
}
