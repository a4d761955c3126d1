package dev.triptych.gossip.exchange;

import dev.triptych.gossip.rounds.EpochRequest.Complaint;

/** A neighbour was waited for in vain; the message names run and nodes. */
public final class NeighbourTimeoutException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient Complaint complaint;

  NeighbourTimeoutException(String message, Complaint complaint) {
    super(message);
    this.complaint = complaint;
  }

  /** Who has waited for whom. */
  public Complaint complaint() {
    return complaint;
  }
}
