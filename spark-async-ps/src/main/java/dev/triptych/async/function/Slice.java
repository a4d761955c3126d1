package dev.triptych.async.function;

import static dev.triptych.async.function.FunctionCall.require;

import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntToDoubleFunction;

/**
 * A shard's weights and optimizer state, which are read-only, and its scratch vectors.
 *
 * @deprecated Use {@link dev.triptych.async.api.Slice}.
 */
@Deprecated
public final class Slice {
  public static final String WEIGHTS = "weights";
  public static final int MAX_SCRATCH_VECTORS = 8;

  private final long first;
  private final int length;
  private final Map<String, IntToDoubleFunction> vectors;

  private record View(int length, IntToDoubleFunction values) implements VectorView {
    @Override
    public double at(int position) {
      return values.applyAsDouble(position);
    }
  }

  Slice(long first, int length, Map<String, IntToDoubleFunction> vectors) {
    this.first = first;
    this.length = length;
    this.vectors = vectors;
  }

  public static Slice of(long first, VectorView weights, Map<String, VectorView> state) {
    Map<String, IntToDoubleFunction> vectors = new TreeMap<>(Map.of(WEIGHTS, weights::at));
    state.forEach((name, vector) -> vectors.put(name, vector::at));
    return new Slice(first, weights.length(), vectors);
  }

  /** Returns the model's index of position 0. */
  public long first() {
    return first;
  }

  public int length() {
    return length;
  }

  public VectorView vector(String name) {
    return new View(length, new dev.triptych.async.api.Slice(0, length, vectors).vector(name));
  }

  /** Returns a scratch vector, which starts as zeros. */
  public ScratchVector writable(String name) {
    long count = vectors.values().stream().filter(ScratchVector.class::isInstance).count();
    boolean fits = count < MAX_SCRATCH_VECTORS || vectors.containsKey(name);
    require(fits, "there are already %d scratch vectors", count);
    IntToDoubleFunction vector = vectors.computeIfAbsent(name, unused -> new ScratchVector(length));
    require(vector instanceof ScratchVector, "only gradients change %s", name);
    return (ScratchVector) vector;
  }

  /** Removes a scratch vector if it exists. */
  public void drop(String name) {
    if (vectors.get(name) instanceof ScratchVector) {
      vectors.remove(name);
    }
  }
}
