package dev.triptych.core.training;

import static dev.triptych.core.Arguments.check;

import java.io.Serializable;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;

/**
 * How slow the workers are made on purpose. With a pace every pass of a worker over its examples
 * takes at least that long times the worker's slow-down factor, and a mini-batch its share of it,
 * so that 8 workers on 2 cores behave as 8 machines; with a compute delay every mini-batch does,
 * whatever its size. Without either, a worker k times slower waits k−1 times what its mini-batch
 * took. Immutable and thread-safe; it only tells durations, nobody sleeps here.
 *
 * @param delayNanos least (or, if {@code isExponential}, mean least) duration of a pass or a
 *     mini-batch; 0 for none
 * @param isPerPass whether a pass over a worker's examples takes so long, not a mini-batch
 * @param isExponential whether each mini-batch's delay is drawn from an exponential distribution
 * @param factors slow-down ≥ 1 by worker; workers that are absent have 1
 * @param seed of the exponential draws
 * @param rotation 0, or the number of workers among which each slow-down moves on after every epoch
 */
public record Stragglers(
    long delayNanos,
    boolean isPerPass,
    boolean isExponential,
    SortedMap<Integer, Double> factors,
    long seed,
    int rotation)
    implements Serializable {

  /**
   * @throws IllegalArgumentException if a delay is negative or a factor is below 1
   */
  public Stragglers {
    factors = Collections.unmodifiableSortedMap(new TreeMap<>(factors));
    check(delayNanos >= 0, "compute delay must not be negative");
    factors.forEach(
        (worker, factor) -> {
          if (worker < 0 || !(factor >= 1) || Double.isInfinite(factor)) {
            throw new IllegalArgumentException(
                "worker " + worker + " cannot be " + factor + " times slower");
          }
        });
  }

  /** Nobody is slowed down. */
  public static Stragglers none() {
    return of(0, false, Map.of(), 0);
  }

  /** Workers whose passes over their examples take at least so long. */
  public static Stragglers paced(long passNanos, Map<Integer, Double> factors) {
    return new Stragglers(passNanos, true, false, new TreeMap<>(factors), 0, 0);
  }

  /** Workers whose mini-batches take at least so long. */
  public static Stragglers of(
      long delayNanos, boolean isExponential, Map<Integer, Double> factors, long seed) {
    return new Stragglers(delayNanos, false, isExponential, new TreeMap<>(factors), seed, 0);
  }

  /** Slow-down of a worker, 1 for a normal one. */
  public double factor(int worker) {
    return factors.getOrDefault(worker, 1.0);
  }

  /** Whether some worker is slower than others. */
  public boolean anySlow() {
    return factors.values().stream().anyMatch(factor -> factor > 1);
  }

  /** The same delays with other slow workers. */
  public Stragglers withSlowWorkers(Map<Integer, Double> others) {
    return new Stragglers(
        delayNanos, isPerPass, isExponential, new TreeMap<>(others), seed, rotation);
  }

  /** Returns the same delays with other draws. */
  public Stragglers withSeed(long other) {
    return new Stragglers(delayNanos, isPerPass, isExponential, factors, other, rotation);
  }

  /** Returns the same slow-downs, moving among this many workers. */
  public Stragglers movingAmong(int numWorkers) {
    return new Stragglers(delayNanos, isPerPass, isExponential, factors, seed, numWorkers);
  }

  /**
   * Returns the step that decides a delay. Asynchronous workers agree only on the mean of their
   * steps.
   */
  public long clock(long ownStep, long meanStep) {
    return rotation == 0 ? ownStep : meanStep;
  }

  /** Returns true if mini-batches or passes have a minimum duration. */
  public boolean isThrottled() {
    return delayNanos > 0;
  }

  /** Whether any worker's mini-batch is ever prolonged. */
  public boolean isNone() {
    return delayNanos == 0 && !anySlow();
  }

  /**
   * How long a worker's step-th mini-batch must take in all.
   *
   * @param shareOfPass examples in it / examples of the worker
   * @param measuredNanos what the computation itself took
   * @return nanoseconds, at least {@code measuredNanos}
   */
  public long totalNanos(int worker, long step, double shareOfPass, long measuredNanos) {
    double factor =
        factor(
            rotation == 0 ? worker : Math.floorMod(worker - (long) (step * shareOfPass), rotation));
    if (delayNanos == 0) {
      return factor == 1 ? measuredNanos : (long) (measuredNanos * factor);
    }
    double delay = isPerPass ? delayNanos * shareOfPass : delayNanos;
    if (isExponential) {
      // The seed is hashed first: seeds must not give the same delays some steps later.
      long hashedSeed = new SplittableRandom(seed).nextLong();
      SplittableRandom random =
          new SplittableRandom(hashedSeed + worker * 0xC2B2AE3D27D4EB4FL + step);
      delay *= -Math.log1p(-random.nextDouble());
    }
    return Math.max(measuredNanos, (long) (delay * factor));
  }

  /** The longest that one step of a worker is prolonged to, if it is a whole pass. */
  public long totalNanos(int worker, long step, long measuredNanos) {
    return totalNanos(worker, step, 1, measuredNanos);
  }

  /** Such as {@code every batch >= 5.0 ms; worker 3: 10.0x}. */
  @Override
  public String toString() {
    StringBuilder words = new StringBuilder();
    if (delayNanos > 0) {
      words
          .append(isPerPass ? "every pass >= " : "every batch >= ")
          .append(isExponential ? "exp:" : "")
          .append(delayNanos / 1e6)
          .append(" ms");
    }
    factors.forEach(
        (worker, factor) ->
            words
                .append(words.length() == 0 ? "" : "; ")
                .append("worker ")
                .append(worker)
                .append(": ")
                .append(factor)
                .append(rotation == 0 ? "x" : "x, moving"));
    return words.length() == 0 ? "none" : words.toString();
  }
}
