package dev.triptych.gossip.train;

import static dev.triptych.core.Arguments.check;

/**
 * How many gradient steps the nodes of an asynchronous run may still do, all together: fast nodes
 * take more of them. A node asks for a few at a time until nothing is left. Thread-safe.
 */
final class StepBudget {
  private final long[] granted;
  private long limit;
  private long progress;

  /** Nothing to do yet. */
  StepBudget(int numNodes) {
    this.granted = new long[numNodes];
  }

  /**
   * The nodes' next steps, until they have done {@code newLimit} in all.
   *
   * @throws IllegalArgumentException if that many were granted already
   */
  synchronized void extendTo(long newLimit) {
    check(newLimit > progress, "%d steps, of which %d are granted", newLimit, progress);
    limit = newLimit;
  }

  /**
   * A node asks for steps.
   *
   * @param wanted at most so many
   */
  synchronized Grant claim(int node, int wanted) {
    long first = granted[node];
    int steps = (int) Math.min(wanted, limit - progress);
    granted[node] += steps;
    progress += steps;
    return new Grant(steps, first, progress);
  }

  /** Grants no more steps until the next {@link #extendTo}, and returns the number granted. */
  synchronized long stop() {
    limit = progress;
    return progress;
  }

  /** Steps granted to all nodes so far. */
  synchronized long progress() {
    return progress;
  }

  /** Steps granted to a node so far. */
  synchronized long granted(int node) {
    return granted[node];
  }

  /**
   * The answer to a claim.
   *
   * @param steps granted now; 0 when none are left
   * @param first steps granted to this node before
   * @param progress steps granted to all nodes so far, these included
   */
  record Grant(int steps, long first, long progress) {}
}
