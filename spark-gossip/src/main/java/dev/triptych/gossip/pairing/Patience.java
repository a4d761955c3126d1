package dev.triptych.gossip.pairing;

/**
 * How long a node waits, in nanoseconds.
 *
 * @param retry until it says again what got no answer
 * @param patience until it goes on without an answer, and asks a neighbour that was quiet for as
 *     long whether it is there; three times as long makes a neighbour count as gone
 */
public record Patience(long retry, long patience) {
  private static final long RETRY = 200_000_000;
  private static final long MOST_PATIENCE = 2_000_000_000;

  public Patience {
    if (retry <= 0 || patience <= 0) {
      throw new IllegalArgumentException(
          "timeouts must be positive, got " + retry + " and " + patience + " ns");
    }
  }

  /** For nodes that wait for at most {@code maxWait} nanoseconds. */
  public static Patience within(long maxWait) {
    return new Patience(RETRY, Math.min(maxWait / 4, MOST_PATIENCE));
  }
}
