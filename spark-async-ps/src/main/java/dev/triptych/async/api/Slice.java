package dev.triptych.async.api;

import dev.triptych.async.shard.Shard;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntToDoubleFunction;

/**
 * What a function sees of a shard: its part of the weights and of what the optimizer remembers.
 *
 * @param first position 0 here is this parameter of the model
 * @param length values in this shard
 * @param vectors by name: {@code weights}, {@code squared-sums} of AdaGrad, {@code z} and {@code n}
 *     of FTRL, …; the values by position
 */
public record Slice(int first, int length, Map<String, IntToDoubleFunction> vectors) {
  private static final String WEIGHTS = "weights";

  /** The shard as it is; live. */
  static Slice of(int first, Shard shard) {
    Map<String, IntToDoubleFunction> vectors = new TreeMap<>();
    vectors.put(WEIGHTS, shard.weights()::get);
    shard.state().forEach((name, vector) -> vectors.put(name, vector::get));
    return new Slice(first, shard.length(), vectors);
  }

  /** The weight at a position from 0 to {@code length − 1}. */
  public double weight(int position) {
    return vector(WEIGHTS).applyAsDouble(position);
  }

  /**
   * The weights or a vector of the optimizer's.
   *
   * @throws IllegalArgumentException if there is no vector of this name
   */
  public IntToDoubleFunction vector(String name) {
    IntToDoubleFunction vector = vectors.get(name);
    if (vector == null) {
      throw new IllegalArgumentException(
          "no vector called %s; there are %s".formatted(name, String.join(", ", vectors.keySet())));
    }
    return vector;
  }
}
