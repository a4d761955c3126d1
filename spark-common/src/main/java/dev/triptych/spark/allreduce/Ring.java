package dev.triptych.spark.allreduce;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * A run's nodes in this process, which read each other's arrays, and the pieces that any of their
 * threads may work on. Thread-safe.
 */
final class Ring {
  private final Map<Integer, RingAllReduce> nodes = new ConcurrentHashMap<>();
  private final ConcurrentLinkedQueue<Piece> ready = new ConcurrentLinkedQueue<>();
  private volatile @Nullable Throwable failure;

  /**
   * Adds a node to its run.
   *
   * @param process the rings of a process, by run
   * @throws IllegalStateException if that node is there already
   */
  static Ring join(Map<String, Ring> process, String runId, int node, RingAllReduce joining) {
    return process.compute(
        runId,
        (id, existing) -> {
          Ring ring = existing == null ? new Ring() : existing;
          if (ring.nodes.putIfAbsent(node, joining) != null) {
            throw new IllegalStateException(
                "run " + runId + ": node " + node + " is already registered");
          }
          return ring;
        });
  }

  static void leave(Map<String, Ring> process, String runId, int node) {
    process.computeIfPresent(
        runId,
        (id, ring) -> {
          ring.nodes.remove(node);
          return ring.nodes.isEmpty() ? null : ring;
        });
  }

  /** Nothing can be added up any more. */
  void fail(Throwable reason) {
    failure = reason;
    wakeAll();
  }

  /** Why nothing can be added up any more, or null. */
  @Nullable Throwable failure() {
    return failure;
  }

  /** The node, if it is in this process. */
  @Nullable RingAllReduce find(int node) {
    return nodes.get(node);
  }

  /** Leaves pieces to whoever waits. */
  void offer(List<Piece> pieces) {
    ready.addAll(pieces);
    wakeAll();
  }

  private void wakeAll() {
    for (RingAllReduce node : nodes.values()) {
      Share turn = node.turn();
      if (turn != null) {
        turn.wake();
      }
    }
  }

  /** A piece to work on, or null. */
  @Nullable Piece poll() {
    return ready.poll();
  }

  /**
   * A piece on its way to the node of a hop.
   *
   * @param values the array that it is read from
   * @param shift place in the whole vector of the array's first value
   * @param from the part of the node before, if the array is that node's, else null
   */
  @SuppressWarnings("ArrayRecordComponent")
  record Piece(PieceHeader at, double[] values, int shift, @Nullable Share from) {}
}
