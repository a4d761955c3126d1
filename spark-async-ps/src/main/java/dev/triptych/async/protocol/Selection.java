package dev.triptych.async.protocol;

import java.nio.ByteBuffer;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Which weights of a slice are meant: all, some ascending positions, or those of the worker's last
 * pull; and in which format their values travel. Long runs of consecutive positions cost nothing to
 * list. Immutable once built; arrays are not copied.
 */
public final class Selection {
  private static final Selection ALL = new Selection(null, null, -1, true, ValueFormat.FLOAT64);

  /** Runs that are shorter on average are listed, since one long loop is faster than many short. */
  private static final int SHORT_RUN = 4;

  /** Two varints. */
  private static final int MAX_RUN_BYTES = 10;

  // One of the two: positions, or runs [starts[r], ends[r]). Neither: all, or those of a pull.
  private final @Nullable Runs runs;
  private int @Nullable [] positions;
  private final int count;
  private final boolean ascending;
  private final ValueFormat format;
  // Computed when asked for the first time; the same for whoever asks.
  private byte @Nullable [] packed;

  private Selection(
      int @Nullable [] positions,
      @Nullable Runs runs,
      int count,
      boolean ascending,
      ValueFormat format) {
    this.positions = positions;
    this.runs = runs;
    this.count = count;
    this.ascending = ascending;
    this.format = format;
  }

  /** The whole slice. */
  public static Selection all() {
    return ALL;
  }

  /** Some positions in the slice, ascending. */
  public static Selection of(int[] positions) {
    int last = positions.length - 1;
    boolean ascending = ascend(positions);
    if (ascending && last >= 0 && positions[last] - positions[0] == last) {
      return range(positions[0], positions.length);
    }
    return new Selection(positions, null, positions.length, ascending, ValueFormat.FLOAT64);
  }

  /**
   * The positions that the worker pulled for the same step, which its shard knows: a gradient need
   * not repeat them.
   */
  public static Selection lastPull(int count) {
    return new Selection(null, null, count, true, ValueFormat.FLOAT64);
  }

  /** The positions {@code first..first+count}, exclusive. */
  public static Selection range(int first, int count) {
    return runs(new int[] {first}, new int[] {first + count});
  }

  /** All runs {@code starts[r]..ends[r]}, exclusive; runs ascend and are not empty. */
  public static Selection runs(int[] starts, int[] ends) {
    long count = 0;
    boolean ascending = true;
    int previous = 0;
    for (int run = 0; run < starts.length; run++) {
      ascending &= starts[run] >= previous && ends[run] > starts[run];
      count += (long) ends[run] - starts[run];
      previous = ends[run];
    }
    boolean valid = ascending && count <= Integer.MAX_VALUE;
    return new Selection(
        null, new Runs(starts, ends), valid ? (int) count : 0, valid, ValueFormat.FLOAT64);
  }

  /** The same positions, their values in another format. */
  public Selection in(ValueFormat other) {
    if (other == format) {
      return this;
    }
    Selection copy = new Selection(positions, runs, count, ascending, other);
    copy.packed = packed;
    return copy;
  }

  /** Whether it is the whole slice. */
  public boolean isAll() {
    return count < 0;
  }

  /** Whether it is what {@link #lastPull} says. */
  public boolean isLastPull() {
    return count >= 0 && positions == null && runs == null;
  }

  /** How many weights of a slice of {@code length}. */
  public int count(int length) {
    return count < 0 ? length : count;
  }

  /** Format of the values. */
  public ValueFormat format() {
    return format;
  }

  /** The runs of consecutive positions, or null if the selection is not kept as runs. */
  public @Nullable Runs runs() {
    return runs;
  }

  /** Runs {@code starts[r]..ends[r]}, exclusive. */
  @SuppressWarnings("ArrayRecordComponent")
  public record Runs(int[] starts, int[] ends) {}

  /**
   * The positions, or null for the whole slice and those of a pull. Listed when asked for; call
   * only if it fits.
   */
  public int @Nullable [] positions() {
    int[] known = positions;
    if (known != null || runs == null) {
      return known;
    }
    int[] listed = new int[count];
    int k = 0;
    for (int run = 0; run < runs.starts().length; run++) {
      for (int position = runs.starts()[run]; position < runs.ends()[run]; position++) {
        listed[k++] = position;
      }
    }
    positions = listed;
    return listed;
  }

  /**
   * The positions as bytes: for each run of consecutive ones a varint, twice the number of
   * positions left out before it, plus 1 if the run is longer than 1; then a second varint, its
   * length − 2. A varint has seven bits in each byte, the low ones first; the high bit says that
   * more follow.
   *
   * @return not to be changed
   * @throws IllegalArgumentException if the positions do not ascend
   */
  public byte[] packed() {
    byte[] known = packed;
    if (known != null) {
      return known;
    }
    if (!ascending) {
      throw new IllegalArgumentException("keys must ascend");
    }
    byte[] out = new byte[64];
    int length = 0;
    int previous = 0;
    int numRuns = runs == null ? count : runs.starts().length;
    for (int run = 0; run < numRuns; run++) {
      int start;
      int end;
      if (runs != null) {
        start = runs.starts()[run];
        end = runs.ends()[run];
      } else {
        int[] listed = positions == null ? new int[0] : positions;
        start = listed[run];
        end = start + 1;
        while (run + 1 < numRuns && listed[run + 1] == end) {
          end++;
          run++;
        }
      }
      if (out.length - length < MAX_RUN_BYTES) {
        out = Arrays.copyOf(out, 2 * out.length);
      }
      boolean isLong = end - start > 1;
      length = putVarint(out, length, 2L * (start - previous) + (isLong ? 1 : 0));
      if (isLong) {
        length = putVarint(out, length, end - start - 2);
      }
      previous = end;
    }
    known = Arrays.copyOf(out, length);
    packed = known;
    return known;
  }

  /**
   * The positions that {@link #packed} has written; memory in proportion to the bytes.
   *
   * @throws IllegalArgumentException if the bytes are none
   */
  public static Selection unpacked(byte[] bytes) {
    ByteBuffer in = ByteBuffer.wrap(bytes);
    int[] starts = new int[bytes.length];
    int[] ends = new int[bytes.length];
    int numRuns = 0;
    long previous = 0;
    while (in.hasRemaining()) {
      long gap = getVarint(in);
      long start = previous + (gap >>> 1);
      long end = start + ((gap & 1) == 0 ? 1 : 2 + getVarint(in));
      if (end > Integer.MAX_VALUE) {
        throw new IllegalArgumentException("a key beyond " + Integer.MAX_VALUE);
      }
      starts[numRuns] = (int) start;
      ends[numRuns++] = (int) end;
      previous = end;
    }
    Selection runs = runs(Arrays.copyOf(starts, numRuns), Arrays.copyOf(ends, numRuns));
    if (runs.count >= (long) SHORT_RUN * numRuns) {
      return runs;
    }
    int[] listed = runs.positions();
    return listed == null ? runs : of(listed);
  }

  /** Returns the position behind the value. */
  private static int putVarint(byte[] out, int at, long value) {
    int next = at;
    long left = value;
    while (left >= 0x80) {
      out[next++] = (byte) (left & 0x7f | 0x80);
      left >>>= 7;
    }
    out[next] = (byte) left;
    return next + 1;
  }

  private static long getVarint(ByteBuffer in) {
    long value = 0;
    for (int shift = 0; shift < 35 && in.hasRemaining(); shift += 7) {
      byte next = in.get();
      value |= (next & 0x7fL) << shift;
      if (next >= 0) {
        return value;
      }
    }
    throw new IllegalArgumentException("a key that is no number");
  }

  /** Whether all positions ascend and lie in a slice of {@code length}. */
  public boolean fits(int length) {
    if (count < 0) {
      return true;
    }
    if (!ascending) {
      return false;
    }
    if (runs != null) {
      int[] ends = runs.ends();
      return ends.length == 0 || ends[ends.length - 1] <= length;
    }
    return positions == null
        ? count <= length
        : positions.length == 0 || positions[count - 1] < length;
  }

  /** Memory of the arrays. */
  public long bytes() {
    long listed = positions == null ? 0 : positions.length;
    return Integer.BYTES * (listed + (runs == null ? 0 : 2L * runs.starts().length));
  }

  private static boolean ascend(int[] positions) {
    int previous = -1;
    for (int position : positions) {
      if (position <= previous) {
        return false;
      }
      previous = position;
    }
    return true;
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof Selection that
        && count == that.count
        && format == that.format
        && Arrays.equals(positions(), that.positions());
  }

  @Override
  public int hashCode() {
    return 31 * count + Arrays.hashCode(positions());
  }

  @Override
  public String toString() {
    return count < 0 ? "all" : count + (isLastPull() ? " positions of a pull" : " positions");
  }
}
