package dev.triptych.core.training;

/**
 * How far a run has come.
 *
 * @param updates optimizer updates applied so far (gossip: rounds)
 * @param seconds on the training clock
 * @param epochs examples processed by all workers / n
 * @param bytes sent over the wire by all parties so far
 */
public record Progress(long updates, double seconds, double epochs, long bytes) {
  /** Returns the progress after some more. */
  public Progress plus(Progress more) {
    return new Progress(
        updates + more.updates, seconds + more.seconds, epochs + more.epochs, bytes + more.bytes);
  }
}
