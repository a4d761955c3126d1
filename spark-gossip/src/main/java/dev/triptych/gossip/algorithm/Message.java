package dev.triptych.gossip.algorithm;

/**
 * A vector on its way from a node to its neighbours. Never changed once it was sent, because nodes
 * of one process hand it over without a copy. Its form decides its bytes, its length does not.
 */
public sealed interface Message permits DenseMessage, SparseMessage, SignMessage, QuantizedMessage {
  /** Number of components of the vector. */
  int length();

  /** Bytes of the values that travel, without headers. */
  long payloadBytes();

  /**
   * sum ← sum + weight · this.
   *
   * @param sum {@link #length} values
   */
  void addTo(double weight, double[] sum);

  /** The vector itself; a copy unless it is dense and in double precision. */
  default double[] values() {
    double[] values = new double[length()];
    addTo(1, values);
    return values;
  }
}
