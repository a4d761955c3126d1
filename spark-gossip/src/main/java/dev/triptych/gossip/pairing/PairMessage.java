package dev.triptych.gossip.pairing;

/**
 * What nodes say to each other. Vectors belong to the message and do not change once it was sent.
 */
@SuppressWarnings("ArrayRecordComponent")
public sealed interface PairMessage {
  /** Of the average that it is about; 0 if it is about none. */
  default long number() {
    return 0;
  }

  /** The vector that it carries, of numParameters values or none. */
  default double[] values() {
    return new double[0];
  }

  /** Bytes of the values, without headers. */
  default long payloadBytes() {
    return (long) values().length * Double.BYTES;
  }

  /**
   * "Average with me."
   *
   * @param number of the average, ascending over all that its starter starts
   * @param values x_i of the starter
   */
  record Request(long number, double[] values) implements PairMessage {}

  /**
   * "I have added (x_i − x_j)/2; add this."
   *
   * @param number of the request
   * @param values (x_j − x_i)/2
   */
  record Answer(long number, double[] values) implements PairMessage {}

  /** "I have your answer; forget it." */
  record Settled(long number) implements PairMessage {}

  /** "You are new here; begin with my weights." */
  record Weights(double[] values) implements PairMessage {}
}
