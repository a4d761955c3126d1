package dev.triptych.gossip.train;

import dev.triptych.core.codec.RecordCodec;
import dev.triptych.gossip.algorithm.Message;
import dev.triptych.gossip.pairing.PairMessage;

/** What nodes send to each other. Content does not change once it was sent. */
sealed interface NodeMessage {
  /** A node's message of a round. */
  record OfRound(long round, Message content) implements NodeMessage {}

  /** The same, whose values follow as the body of an upload. */
  record Announced(long round, int valueBytes, int length) implements NodeMessage {
    public Announced {
      if (length < 0 || (valueBytes != Float.BYTES && valueBytes != Double.BYTES)) {
        throw new IllegalArgumentException(
            "upload of %d values of %d bytes".formatted(length, valueBytes));
      }
    }
  }

  /** Accepted once the receiver is near a round. */
  record AreYouNear(long round) implements NodeMessage {}

  /** Between nodes that average in pairs. */
  record OfPair(PairMessage content) implements NodeMessage {}

  /**
   * A message on its way to another process.
   *
   * @param runId what arrives for another run is refused
   */
  record Envelope(String runId, int sender, int receiver, NodeMessage message) {}

  /** Bytes of envelopes. */
  RecordCodec<Envelope> CODEC = RecordCodec.of(Envelope.class);
}
