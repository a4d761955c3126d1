package dev.triptych.core.straggler;

import java.io.Serializable;
import java.util.Map;

/**
 * Straggler settings for the ten-argument constructor of {@code RunSettings}, which validates them.
 *
 * @param delayNanos minimum duration of a mini-batch, or 0
 * @param exponential whether each delay is drawn from an exponential distribution with that mean
 * @param factors slowdown by worker
 * @param seed seed of the drawn delays
 * @deprecated Use {@code dev.triptych.core.training.Stragglers}.
 */
@Deprecated
public record Stragglers(
    long delayNanos, boolean exponential, Map<Integer, Double> factors, long seed)
    implements Serializable {
  public Stragglers {
    factors = Map.copyOf(factors);
  }

  /** Returns settings that slow no worker down. */
  public static Stragglers none() {
    return of(0, false, Map.of(), 0);
  }

  /** Returns settings with the given components. */
  public static Stragglers of(
      long delayNanos, boolean exponential, Map<Integer, Double> factors, long seed) {
    return new Stragglers(delayNanos, exponential, factors, seed);
  }
}
