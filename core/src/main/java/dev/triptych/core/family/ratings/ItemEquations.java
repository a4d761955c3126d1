package dev.triptych.core.family.ratings;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.kernel.NormalEquations;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.FloatBuffer;
import java.util.List;

/**
 * Solves for the items while the user factors stay where they were computed. Each group of users
 * sends every item that it has rated the smaller of two things: the ratings with their users'
 * weights, or their share of the item's normal equations. Not thread-safe.
 *
 * <p>A message is for a range of items. It has the bytes of an equation's coefficient, the group's
 * Gram matrix if the feedback is implicit, and then for each rated item its number, a count of
 * ratings, and these ratings. A negative count is the complement of the number of penalized
 * ratings, and precedes equations.
 */
public final class ItemEquations {

  private static final int TILE = 64;

  /** The penalty, over the largest term of the equations, that dwarfs their rounding to float32. */
  private static final double MIN_PENALTY_OF_FLOATS = 1e-5;

  private static final int FLOATS_PER_CACHE_LINE = 16;

  private final RatingLoss loss;
  private final boolean isImplicit;
  private final int width;
  private final double[] tile;
  private final NormalEquations gram;
  private final RatingSolver solver;
  private final double[] packed;
  private final float[] rounded;
  private final double[] tileRatings = new double[TILE];
  private int numInTile;
  private double penalty;

  public ItemEquations(RatingLoss loss, int rank) {
    this.loss = loss;
    isImplicit = loss.isImplicit();
    width = loss.width(rank);
    tile = new double[TILE * width];
    gram = new NormalEquations(width);
    solver = new RatingSolver(loss, rank, tile, gram, false);
    packed = new double[gram.packedLength()];
    rounded = new float[packed.length];
  }

  /** The ratings of some users in the order of the items, with the weights of these users. */
  public final class Group {
    private final float[] users;
    private final int[] starts;
    // The position of the user's weights in the high half, and the rating in the low half.
    private final long[] entries;
    private final NormalEquations ownGram = new NormalEquations(width);
    private final int valueBytes;

    // Keeps the JIT compiler from removing the reads that prefetch.
    @SuppressWarnings("UnusedVariable")
    private float prefetched;

    /**
     * Takes {@link dev.triptych.core.data.RatingRows} by user, and the weights of all their rows.
     */
    public Group(List<ExampleBlock> blocks, float[] users) {
      this.users = users;
      starts = new int[blocks.get(0).numFeatures() + 2];
      for (ExampleBlock block : blocks) {
        for (int row = 0; row < block.numRows(); row++) {
          for (int k = 0, length = block.rowLength(row); k < length; k++) {
            starts[block.columnAt(row, k) + 2]++;
          }
        }
      }
      for (int item = 2; item < starts.length; item++) {
        starts[item] += starts[item - 1];
      }
      entries = new long[starts[starts.length - 1]];
      long at = 0;
      for (ExampleBlock block : blocks) {
        for (int row = 0; row < block.numRows(); row++, at += width) {
          for (int k = 0, length = block.rowLength(row); k < length; k++) {
            entries[starts[block.columnAt(row, k) + 1]++] =
                (at << 32)
                    | Integer.toUnsignedLong(
                        Float.floatToRawIntBits((float) block.valueAt(row, k)));
          }
        }
      }
      for (int from = 0; isImplicit && from < users.length; from += tile.length) {
        int length = Math.min(tile.length, users.length - from);
        widen(users, from, 0, length);
        ownGram.addAll(tile, length / width);
      }
      valueBytes = isWellConditioned() ? Float.BYTES : Double.BYTES;
    }

    private boolean isWellConditioned() {
      float weight = loss.hasBiases() ? 1 : 0;
      for (float each : users) {
        weight = Math.abs(each) > weight ? Math.abs(each) : weight;
      }
      double curvature = 0;
      for (long entry : entries) {
        double each = loss.curvature(Float.intBitsToFloat((int) entry));
        curvature = each > curvature ? each : curvature;
      }
      double penalty =
          Math.min(
              loss.factorPenalty(), loss.hasBiases() ? loss.decay().ofLinear() : Double.MAX_VALUE);
      return penalty > MIN_PENALTY_OF_FLOATS * curvature * weight * weight;
    }

    /** Returns the message for the items from..to. */
    public byte[] message(int from, int to) {
      int equationBytes = valueBytes * packed.length;
      long length = Integer.BYTES + (isImplicit ? (long) Double.BYTES * packed.length : 0);
      for (int item = from; item < to; item++) {
        length +=
            starts[item] == starts[item + 1]
                ? 0
                : 2 * Integer.BYTES + Math.min(equationBytes, ratingBytes(item));
      }
      byte[] message = new byte[Math.toIntExact(length)];
      ByteBuffer out = littleEndian(message).putInt(valueBytes);
      if (isImplicit) {
        write(ownGram, Double.BYTES, out);
      }
      for (int item = from; item < to; item++) {
        prefetch(item);
        if (ratingBytes(item) > equationBytes) {
          writeEquations(item, out);
        } else if (ratingBytes(item) > 0) {
          writeRatings(item, out);
        }
      }
      return message;
    }

    /** Loads the users of an item with independent reads, whose cache misses overlap. */
    private void prefetch(int item) {
      float sum = 0;
      for (int e = starts[item]; e < starts[item + 1]; e++) {
        int at = (int) (entries[e] >>> 32);
        sum +=
            users[at]
                + users[at + Math.min(width - 1, FLOATS_PER_CACHE_LINE)]
                + users[at + width - 1];
      }
      prefetched = sum;
    }

    private long ratingBytes(int item) {
      return Float.BYTES * (width + 1L) * (starts[item + 1] - starts[item]);
    }

    private void writeRatings(int item, ByteBuffer out) {
      FloatBuffer floats = out.putInt(item).putInt(starts[item + 1] - starts[item]).asFloatBuffer();
      for (int e = starts[item]; e < starts[item + 1]; e++) {
        floats
            .put(Float.intBitsToFloat((int) entries[e]))
            .put(users, (int) (entries[e] >>> 32), width);
      }
      out.position(out.position() + Float.BYTES * floats.position());
    }

    private void writeEquations(int item, ByteBuffer out) {
      solver.begin();
      for (int e = starts[item]; e < starts[item + 1]; e++) {
        add(Float.intBitsToFloat((int) entries[e]), users, (int) (entries[e] >>> 32));
      }
      flush();
      write(solver.equations, valueBytes, out.putInt(item).putInt(~solver.numPenalized));
    }
  }

  /** Returns the weights of the items from..to, given every group's message. Call it only once. */
  public float[] solve(List<byte[]> messages, int from, int to) {
    List<ByteBuffer> all =
        messages.stream().map(message -> littleEndian(message).position(Integer.BYTES)).toList();
    if (isImplicit) {
      all.forEach(in -> add(gram, Double.BYTES, in));
    }
    float[] weights = new float[(to - from) * width];
    float[] received = new float[2 * packed.length];
    for (int item = from; item < to; item++) {
      solver.begin();
      for (ByteBuffer in : all) {
        if (in.hasRemaining() && in.getInt(in.position()) == item) {
          read(in.position(in.position() + Integer.BYTES), received);
        }
      }
      flush();
      double[] solution = solver.finish();
      penalty += solver.penalty();
      for (int f = 0; f < width; f++) {
        weights[(item - from) * width + f] = (float) solution[f];
      }
    }
    return weights;
  }

  /** Returns {@link RatingSolver#PENALTY} of the solved items. */
  public double penalty() {
    return penalty;
  }

  private void read(ByteBuffer in, float[] received) {
    int count = in.getInt();
    if (count < 0) {
      solver.numPenalized += ~count;
      add(solver.equations, in.getInt(0), in);
      return;
    }
    int length = count * (width + 1);
    in.asFloatBuffer().get(received, 0, length);
    in.position(in.position() + Float.BYTES * length);
    for (int at = 0; at < length; at += width + 1) {
      add(received[at], received, at + 1);
    }
  }

  private void add(float rating, float[] weights, int at) {
    widen(weights, at, numInTile * width, width);
    tileRatings[numInTile++] = rating;
    if (numInTile == TILE) {
      flush();
    }
  }

  private void widen(float[] weights, int from, int at, int length) {
    for (int f = 0; f < length; f++) {
      tile[at + f] = weights[from + f];
    }
  }

  private void flush() {
    solver.reserve(numInTile);
    for (int e = 0; e < numInTile; e++) {
      solver.entries.offsets[e] = e;
      solver.ratings[e] = tileRatings[e];
    }
    solver.addEntries();
    numInTile = 0;
  }

  private void write(NormalEquations equations, int valueBytes, ByteBuffer out) {
    equations.writeTo(packed);
    if (valueBytes == Double.BYTES) {
      out.asDoubleBuffer().put(packed);
    } else {
      for (int k = 0; k < packed.length; k++) {
        rounded[k] = (float) packed[k];
      }
      out.asFloatBuffer().put(rounded);
    }
    out.position(out.position() + valueBytes * packed.length);
  }

  private void add(NormalEquations equations, int valueBytes, ByteBuffer in) {
    if (valueBytes == Double.BYTES) {
      in.asDoubleBuffer().get(packed);
    } else {
      in.asFloatBuffer().get(rounded);
      for (int k = 0; k < packed.length; k++) {
        packed[k] = rounded[k];
      }
    }
    in.position(in.position() + valueBytes * packed.length);
    equations.add(packed);
  }

  private static ByteBuffer littleEndian(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
