package dev.triptych.core.incremental;

import static dev.triptych.core.InvalidInputException.require;

import dev.triptych.core.data.Id;
import dev.triptych.core.data.IdMap;
import java.io.Serializable;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * What a learner knows about some IDs. Each has the count of its rows, and the number of the last
 * batch that had it. An admitted ID also has a key, which it keeps, and a state: its row of {@link
 * FeatureRows} in float32. Not thread-safe; a plain class, for Kryo.
 */
public final class IdEntries implements Serializable {
  private static final long serialVersionUID = 1L;

  /** The key of an ID that has not been admitted. */
  public static final long NO_KEY = -1;

  private static final byte[] NO_STATE = {};

  private final IdMap counts = new IdMap(0);
  private long[] lastSeen = {};
  private long[] keys = {};
  private byte[][] states = {};

  /** Returns the IDs with their counts. Their positions are those of the entries. */
  public IdMap counts() {
    return counts;
  }

  public long lastSeen(int position) {
    return lastSeen[position];
  }

  public long key(int position) {
    return keys[position];
  }

  /** Returns an empty array for an ID without a state. */
  public byte[] state(int position) {
    return states[position];
  }

  /** Adds rows of an ID, and returns its position. */
  public int count(Id id, long numRows, long batch) {
    int size = counts.size();
    int position = counts.add(id);
    if (position == keys.length) {
      int capacity = Math.max(16, Math.multiplyExact(2, position));
      lastSeen = Arrays.copyOf(lastSeen, capacity);
      keys = Arrays.copyOf(keys, capacity);
      states = Arrays.copyOf(states, capacity);
    }
    if (position == size) {
      admit(position, NO_KEY, NO_STATE);
    }
    counts.setNumber(position, counts.numberAt(position) + numRows);
    lastSeen[position] = batch;
    return position;
  }

  /** Gives an entry its key and state. */
  public void admit(int position, long key, byte[] state) {
    keys[position] = key;
    states[position] = state;
  }

  /** Adds the entries of other IDs. */
  public void addAll(IdEntries others) {
    Id id = new Id();
    for (int k = 0; k < others.counts.size(); k++) {
      int position =
          count(others.counts.keyAt(k, id), others.counts.numberAt(k), others.lastSeen[k]);
      admit(position, others.keys[k], others.states[k]);
    }
  }

  /** Returns a state's linear weight for {@code slot} 0, and otherwise one of its factors. */
  public static float weight(byte[] state, int slot) {
    return ByteBuffer.wrap(state).getFloat(Float.BYTES * FeatureRows.weightAt(slot));
  }

  static byte[] toState(double[] row) {
    ByteBuffer state = ByteBuffer.allocate(Float.BYTES * row.length);
    for (double value : row) {
      require(
          Float.isFinite((float) value),
          "the weights exceed the range of float32; divide the labels and row weights by their size");
      state.putFloat((float) value);
    }
    return state.array();
  }

  static double[] toRow(byte[] state) {
    ByteBuffer values = ByteBuffer.wrap(state);
    double[] row = new double[state.length / Float.BYTES];
    Arrays.setAll(row, k -> values.getFloat(Float.BYTES * k));
    return row;
  }
}
