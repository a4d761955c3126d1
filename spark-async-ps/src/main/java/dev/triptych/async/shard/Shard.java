package dev.triptych.async.shard;

import dev.triptych.async.protocol.Gradient;
import dev.triptych.async.protocol.Selection;
import dev.triptych.core.codec.StateReader;
import dev.triptych.core.codec.StateWriter;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.Optimizer.Derivatives;
import dev.triptych.core.optimizer.Optimizer.Slice;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * One slice of the weights with its optimizer state, page by page: only pages that a gradient has
 * touched take memory. The version is the number of updates applied; all start at zero. Not
 * thread-safe: one owner.
 */
public final class Shard {
  private static final double[] NONE = {};

  private final Optimizer optimizer;
  private final PagedVector weights;
  private final PagedVector[] state;
  private long version;
  private double @Nullable [] scratch;

  /** A slice of {@code length} zero weights. */
  public Shard(int length, Optimizer optimizer) {
    this(optimizer, new PagedVector(length), new PagedVector[optimizer.numStateVectors()]);
    Arrays.setAll(state, vector -> new PagedVector(length));
  }

  private Shard(Optimizer optimizer, PagedVector weights, PagedVector[] state) {
    this.optimizer = optimizer;
    this.weights = weights;
    this.state = state;
  }

  /** A slice that starts elsewhere: pages with a weight that is not zero take memory at once. */
  public Shard(int length, Optimizer optimizer, InitialWeights initial) {
    this(length, optimizer);
    if (initial.areZero()) {
      return;
    }
    for (int j = 0; j < length; j++) {
      double weight = initial.at(j);
      if (weight != 0) {
        weights.own(weights.pageOf(j))[weights.offsetOf(j)] = weight;
      }
    }
  }

  /** The counterpart of {@link #writeTo}. */
  public static Shard read(StateReader in, int length, Optimizer optimizer) throws IOException {
    long version = in.readLong();
    Shard shard =
        new Shard(
            optimizer, PagedVector.read(in, length), new PagedVector[optimizer.numStateVectors()]);
    for (int vector = 0; vector < shard.state.length; vector++) {
      shard.state[vector] = PagedVector.read(in, length);
    }
    shard.version = version;
    return shard;
  }

  /** Weights, optimizer state and version. */
  public void writeTo(StateWriter out) throws IOException {
    out.putLong(version);
    weights.writeTo(out);
    for (PagedVector vector : state) {
      vector.writeTo(out);
    }
  }

  public int length() {
    return weights.length();
  }

  /** Updates applied so far. */
  public long version() {
    return version;
  }

  /** Advances to a version, unless it is past, as if by updates that change nothing. */
  void skipTo(long later) {
    version = Math.max(version, later);
  }

  /** The live weights; changed by the next {@link #apply}. */
  public PagedVector weights() {
    return weights;
  }

  /**
   * The weights that training returns if it ends now: the live ones, or a new vector where the
   * optimizer averages.
   */
  public PagedVector result() {
    if (!optimizer.averages()) {
      return weights;
    }
    PagedVector result = new PagedVector(length());
    for (int page = 0; page < weights.numPages(); page++) {
      double[] last = weights.page(page);
      if (last != null) {
        double[] average = result.own(page);
        System.arraycopy(last, 0, average, 0, last.length);
        double[] steps = state[1].page(page);
        if (steps != null) {
          optimizer.average(average, steps, version);
        }
      }
    }
    return result;
  }

  /** What the optimizer remembers, live, by name. */
  public Map<String, PagedVector> state() {
    Map<String, PagedVector> byName = new LinkedHashMap<>();
    for (String name : optimizer.stateNames()) {
      byName.put(name, state[byName.size()]);
    }
    return byName;
  }

  /** Memory of weights and optimizer state. */
  public long allocatedBytes() {
    long bytes = weights.allocatedBytes();
    for (PagedVector vector : state) {
      bytes += vector.allocatedBytes();
    }
    return bytes;
  }

  /**
   * One update: w ← opt(w, g) with step size α, with the bits of an update of the whole slice.
   *
   * @param gradient must {@linkplain Gradient#fits fit} the slice
   */
  public void apply(Gradient gradient, double stepSize) {
    version++;
    Selection selection = gradient.selection();
    Selection.Runs runs = selection.runs();
    if (selection.isAll()) {
      applyRun(0, length(), gradient.values(), 0, stepSize);
    } else if (optimizer.movesWithoutGradient()) {
      int[] positions = selection.positions();
      applyMoving(positions == null ? new int[0] : positions, gradient.values(), stepSize);
    } else if (runs != null) {
      int from = 0;
      for (int run = 0; run < runs.starts().length; run++) {
        int start = runs.starts()[run];
        int end = runs.ends()[run];
        applyRun(start, end, gradient.values(), from, stepSize);
        from += end - start;
      }
    } else {
      int[] positions = selection.positions();
      applyKeys(positions == null ? new int[0] : positions, gradient.values(), stepSize);
    }
  }

  /** A page that has nothing and gets nothing stays away. */
  private void applyRun(int start, int end, double[] values, int from, double stepSize) {
    int next = from;
    for (int position = start; position < end; ) {
      int page = weights.pageOf(position);
      int offset = weights.offsetOf(position);
      int length = Math.min(end - position, weights.lengthOf(page) - offset);
      if (hasState(page) || !isZero(values, next, length)) {
        update(page, offset, length, values, next, stepSize);
      }
      position += length;
      next += length;
    }
  }

  private void applyKeys(int[] positions, double[] values, double stepSize) {
    int k = 0;
    while (k < positions.length) {
      int page = weights.pageOf(positions[k]);
      int end = weights.endInPage(positions, k, positions.length);
      update(page, new Derivatives(positions, values, k, end, -weights.start(page)), stepSize);
      k = end;
    }
  }

  /** Every page that has state moves, with zeros where the gradient has nothing. */
  private void applyMoving(int[] positions, double[] values, double stepSize) {
    double[] dense = scratch;
    if (dense == null) {
      dense = new double[weights.lengthOf(0)];
      scratch = dense;
    }
    int k = 0;
    for (int page = 0; page < weights.numPages(); page++) {
      int base = weights.start(page);
      int end = k;
      if (k < positions.length && weights.pageOf(positions[k]) == page) {
        end = weights.endInPage(positions, k, positions.length);
      }
      for (int i = k; i < end; i++) {
        dense[positions[i] - base] = values[i];
      }
      if (end > k || hasState(page)) {
        update(page, 0, weights.lengthOf(page), dense, 0, stepSize);
      }
      for (int i = k; i < end; i++) {
        dense[positions[i] - base] = 0;
      }
      k = end;
    }
  }

  /** Updates consecutive weights of a page, with the gradient's values from {@code from} on. */
  private void update(
      int page, int offset, int length, double[] values, int from, double stepSize) {
    update(page, new Derivatives(null, values, from, from + length, offset - from), stepSize);
  }

  private void update(int page, Derivatives gradient, double stepSize) {
    Slice slice = new Slice(weights.own(page), stateOf(page, 0), stateOf(page, 1));
    optimizer.apply(slice, gradient, stepSize, version);
  }

  private double[] stateOf(int page, int vector) {
    return vector < state.length ? state[vector].own(page) : NONE;
  }

  private boolean hasState(int page) {
    for (PagedVector vector : state) {
      if (vector.page(page) != null) {
        return true;
      }
    }
    return false;
  }

  private static boolean isZero(double[] values, int from, int length) {
    for (int j = from; j < from + length; j++) {
      if (values[j] != 0) {
        return false;
      }
    }
    return true;
  }
}
