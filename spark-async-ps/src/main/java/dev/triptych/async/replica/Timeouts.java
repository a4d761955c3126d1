package dev.triptych.async.replica;

import java.time.Duration;

/**
 * How long the {@link Coordinator} waits for a server. Replacing a lost server is safe and can be
 * quick; giving up the last replica of a shard ends the run, so that takes much longer.
 *
 * @param silence a server that has not answered for longer is lost
 * @param refusal a server that refuses connections for longer is lost
 * @param outage a lost server that has not answered for longer is not expected back
 */
public record Timeouts(Duration silence, Duration refusal, Duration outage) {
  /** Returns the timeouts of a run whose calls fail after {@code maxWait}. */
  public static Timeouts of(int replicas, Duration maxWait) {
    // Slightly less than a call's timeout, so that the run's error names the lost shard.
    Duration outage = maxWait.minusMillis(Math.min(1000, maxWait.toMillis() / 10));
    // Without a backup there is nothing to gain by giving up a slow server early.
    return replicas > 1
        ? new Timeouts(Duration.ofMillis(1500), Duration.ofMillis(500), outage)
        : new Timeouts(maxWait.dividedBy(2), Duration.ofSeconds(3), outage);
  }
}
