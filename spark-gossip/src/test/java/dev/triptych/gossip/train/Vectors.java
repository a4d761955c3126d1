package dev.triptych.gossip.train;

import dev.triptych.gossip.algorithm.DenseMessage;
import dev.triptych.gossip.algorithm.Message;

/** Messages of the tests as plain vectors. */
public final class Vectors {
  private Vectors() {}

  public static Message message(double... values) {
    return DenseMessage.of(values);
  }

  public static double[][] values(Message... messages) {
    double[][] values = new double[messages.length][];
    for (int k = 0; k < values.length; k++) {
      values[k] = messages[k].values();
    }
    return values;
  }
}
