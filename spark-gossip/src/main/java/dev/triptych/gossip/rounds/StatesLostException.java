package dev.triptych.gossip.rounds;

/** No node's state has survived, so training can only start again. */
public final class StatesLostException extends IllegalStateException {
  private static final long serialVersionUID = 1L;

  public StatesLostException() {
    super("all nodes are lost, and their weights with them");
  }
}
