package dev.triptych.spark.allreduce;

import dev.triptych.spark.allreduce.Ring.Piece;
import dev.triptych.spark.allreduce.RingAllReduce.Completion;
import dev.triptych.spark.transport.Values;
import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * One node's part of one all-reduce while it is under way: the node's array, and how many pieces
 * are still to come and to be taken by the next node. Thread-safe; no two pieces that are under way
 * at the same time share a place of the array.
 */
final class Share {
  // Small enough for a core's first cache. Adding from a buffer value by value is far slower.
  private static final int BLOCK = 1024;

  final long sequence;
  final RingPlan plan;
  final double[] values;
  private final Completion completion;
  // The thread of the node; it works on pieces while it waits.
  private final Thread waiter = Thread.currentThread();
  private final AtomicInteger toReceive;
  private final AtomicInteger toDeliver;
  private volatile @Nullable Throwable failure;

  Share(int node, long sequence, RingPlan plan, double[] values, Completion completion) {
    this.sequence = sequence;
    this.plan = plan;
    this.values = values;
    this.completion = completion;
    this.toReceive = new AtomicInteger(plan.numPiecesReceived(node));
    this.toDeliver = new AtomicInteger(plan.numPiecesSent(node));
  }

  /**
   * Adds or takes over the values of a piece, unless they are in the array already. If their sum is
   * complete now, that is told.
   */
  void take(Piece piece) {
    PieceHeader at = piece.at();
    requireLength(at.length());
    int begin = plan.begin(at.chunk(), at.piece());
    int end = plan.end(at.chunk(), at.piece());
    if (piece.values() != values && plan.isSum(at.hop())) {
      add(piece.values(), begin - piece.shift(), begin, end - begin);
    } else if (piece.values() != values) {
      System.arraycopy(piece.values(), begin - piece.shift(), values, begin, end - begin);
    }
    if (at.hop() == plan.numNodes() - 1) {
      completion.completed(begin, end);
    }
  }

  /** All nodes have to add up equally many values; the failure is this node's too. */
  void requireLength(int length) {
    if (plan.length() != length) {
      IllegalArgumentException different =
          new IllegalArgumentException(
              "one node adds up " + plan.length() + " values, another " + length);
      fail(different);
      throw different;
    }
  }

  /** Adds all values of a buffer to those from {@code at} on. */
  void add(int at, ByteBuffer bytes, PieceHeader header) {
    double[] block = new double[Math.min(BLOCK, bytes.remaining() / Float.BYTES)];
    Values wire = header.wire(block);
    for (int next = at, end = bytes.limit(); bytes.position() < end; next += block.length) {
      int count = Math.min(block.length, (end - bytes.position()) / wire.valueBytes());
      wire.put(0, bytes.limit(bytes.position() + count * wire.valueBytes()));
      add(block, 0, next, count);
    }
  }

  private void add(double[] more, int from, int at, int count) {
    for (int k = 0; k < count; k++) {
      values[at + k] += more[from + k];
    }
  }

  /** A piece was added or taken over. */
  void received() {
    if (toReceive.decrementAndGet() == 0) {
      wake();
    }
  }

  /** The next node has read a piece. */
  void delivered() {
    if (toDeliver.decrementAndGet() == 0) {
      wake();
    }
  }

  void fail(Throwable reason) {
    failure = reason;
    wake();
  }

  void wake() {
    LockSupport.unpark(waiter);
  }

  boolean isDone() {
    return toReceive.get() <= 0 && toDeliver.get() <= 0;
  }

  /** Pieces still to come. */
  int numToReceive() {
    return toReceive.get();
  }

  /** Pieces still to come or to be taken. */
  int numLeft() {
    return toReceive.get() + toDeliver.get();
  }

  @Nullable Throwable failure() {
    return failure;
  }
}
