package dev.triptych.gossip.rounds;

import static dev.triptych.core.Arguments.check;

import java.util.List;

/**
 * What a task says to the driver. A task is known by its life, a number that grows with every task
 * that Spark starts, and by the last epoch that it knows of, 0 if none.
 */
public sealed interface EpochRequest {
  long life();

  int epoch();

  /**
   * Its nodes wait for the next epoch. Saying it again changes nothing.
   *
   * @param nodes all that the task hosts
   * @param rounds by position in {@code nodes}: how many rounds it has done, or {@link
   *     Epoch#NO_ROUND}
   */
  record Arrived(long life, int epoch, int[] nodes, long[] rounds) implements EpochRequest {}

  /**
   * Its nodes can be reached for the epoch.
   *
   * @param address where
   */
  record Ready(long life, int epoch, String address) implements EpochRequest {}

  /**
   * It runs the epoch, or waits.
   *
   * @param sentRounds by position in the task's nodes: the last round whose message it has sent
   */
  record Alive(long life, int epoch, long[] sentRounds) implements EpochRequest {}

  /** A node has waited too long: the epoch ends. */
  record Complains(long life, int epoch, Complaint complaint) implements EpochRequest {}

  /** The run has diverged, or failed: there is no further epoch. */
  record Stops(long life, int epoch, String reason) implements EpochRequest {}

  /** A node has waited in vain for {@code others} in a round. */
  record Complaint(int node, long round, List<Integer> others) {
    public Complaint {
      check(!others.isEmpty(), "node %d reported no missing neighbors", node);
      others = List.copyOf(others);
    }
  }
}
