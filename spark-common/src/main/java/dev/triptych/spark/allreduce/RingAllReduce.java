package dev.triptych.spark.allreduce;

import static dev.triptych.core.Arguments.check;

import dev.triptych.spark.allreduce.Ring.Piece;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RequestHandler;
import dev.triptych.spark.transport.RequestHandler.Reply;
import dev.triptych.spark.transport.Values;
import dev.triptych.spark.transport.ValuesSink;
import dev.triptych.spark.transport.ValuesSource;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One of n nodes that add up arrays, as {@link RingPlan} says: no driver, no server, 2(n−1)/n of
 * the array sent by each node. Whoever has a piece carries it on: inside a process one thread takes
 * it from array to array while it is in its core's cache, between processes an event loop adds what
 * arrives and sends it on from the array. A node's own thread works on whatever piece waits, until
 * its array is done.
 *
 * <p>First {@link #open}, then {@link #join}, then each node's thread calls {@link #sum}, all of
 * them equally often with arrays of the same length. Thread-safe. After a failure nothing can be
 * added up any more.
 */
public final class RingAllReduce implements AutoCloseable {
  // Of all arrays together, a piece of so many values stays in a core's own cache.
  private static final int LOCAL_PIECE = 4 << 10;
  private static final int REMOTE_PIECE = 128 << 10;
  private static final Map<String, Ring> THIS_PROCESS = new ConcurrentHashMap<>();

  private final String runId;
  private final int numNodes;
  private final int node;
  private final Duration maxWait;
  private final Map<String, Ring> process;
  private final Ring ring;
  private final Endpoint endpoint;
  private volatile List<Address> addresses = List.of();
  private volatile boolean inOneProcess;
  // What the node is in, or has failed in. Written under the lock.
  private volatile @Nullable Share turn;
  // Guarded by this. Pieces that came before the node has begun: at most one vector, because the
  // others cannot finish without this node.
  private final List<Piece> early = new ArrayList<>();
  private long sequence;

  /**
   * What is done with sums before all nodes get them: each value's sum is complete at one node
   * first. Which one depends only on the number of nodes and values, so what belongs to a value
   * (the state of an optimizer) can stay there from one all-reduce to the next.
   */
  @FunctionalInterface
  public interface Completion {
    /**
     * The node's array has sums over all nodes from {@code begin} to before {@code end}. What it
     * has there when this returns is what all nodes get. The same ranges come in every all-reduce
     * of equally many values, in any order and on any thread, several at a time. Must not block.
     */
    void completed(int begin, int end);
  }

  /**
   * @param process the rings that have nodes in this process, by run
   */
  RingAllReduce(
      String runId,
      int numNodes,
      int node,
      Duration maxWait,
      Map<String, Ring> process,
      Function<RequestHandler, Endpoint> openEndpoint) {
    this.runId = runId;
    this.numNodes = numNodes;
    this.node = node;
    this.maxWait = maxWait;
    this.process = process;
    this.endpoint = openEndpoint.apply(new Pieces());
    this.ring = Ring.join(process, runId, node, this);
  }

  /**
   * Opens a task's node.
   *
   * @param runId unique in the cluster
   * @param numNodes n, of all tasks
   * @param maxWait bound of every wait for other nodes
   * @param openEndpoint opens the endpoint of the handler
   */
  public static RingAllReduce open(
      String runId,
      int numNodes,
      int node,
      Duration maxWait,
      Function<RequestHandler, Endpoint> openEndpoint) {
    return new RingAllReduce(runId, numNodes, node, maxWait, THIS_PROCESS, openEndpoint);
  }

  /** Its endpoint, for calls to the driver. */
  public Endpoint endpoint() {
    return endpoint;
  }

  /** Lets the nodes of a run {@link #join} at the driver, each waiting at most {@code maxWait}. */
  public static void serve(Desk desk, int numNodes, Duration maxWait) {
    new Rendezvous(desk, numNodes, maxWait);
  }

  /** Waits until all nodes have joined at the driver, which fails after its {@code maxJoin}. */
  public void join(DeskAddress driver, Duration maxJoin) throws InterruptedException {
    connect(Rendezvous.join(driver, endpoint, node, maxJoin));
  }

  /** Takes the addresses of all nodes, every one of which is open. */
  void connect(List<Address> everybody) {
    check(everybody.size() == numNodes, "%s: %s nodes have an address", this, everybody.size());
    // All nodes come to the same answer, so that they cut arrays alike.
    inOneProcess = IntStream.range(0, numNodes).allMatch(other -> ring.find(other) != null);
    addresses = List.copyOf(everybody);
  }

  /**
   * Replaces the node's values by the sum of all nodes' values, in place; the same bits at every
   * node.
   *
   * @throws AllReduceException if another node does not take part within the bound, or the
   *     connection to the next one is lost
   */
  public void sum(double[] values) throws InterruptedException {
    sum(values, (begin, end) -> {});
  }

  /**
   * Like {@link #sum(double[])}, but all nodes get what {@code completion} makes of the sums: a
   * reduce-scatter, something done with each part where it is, and an all-gather.
   */
  public void sum(double[] values, Completion completion) throws InterruptedException {
    sum(values, values.length, completion, Double.BYTES);
  }

  /** Sums the first values only, and rounds every partial sum to float32 before it is sent. */
  void sumRounded(double[] values, int length) throws InterruptedException {
    sum(values, length, (begin, end) -> {}, Float.BYTES);
  }

  int numNodes() {
    return numNodes;
  }

  private void sum(double[] values, int length, Completion completion, int valueBytes)
      throws InterruptedException {
    if (addresses.isEmpty()) {
      throw new IllegalStateException(this + ": call join() first");
    }
    RingPlan plan = plan(length);
    Share begun = begin(plan, values, completion);
    if (numNodes == 1) {
      completion.completed(0, length);
    }
    // Chunk i starts at node i.
    for (int piece = 0; piece < plan.numPieces(node) && numNodes > 1; piece++) {
      carry(
          passOn(
              begun,
              new PieceHeader(runId, begun.sequence, node, piece, 1, length, (byte) valueBytes)));
    }
    await(begun);
    end();
  }

  /**
   * Tells the other nodes in this process that this one will not take part any more, so that they
   * need not wait for it. To be called before {@link #close} by a task that fails.
   */
  public void fail(Throwable reason) {
    ring.fail(reason);
  }

  private RingPlan plan(int length) {
    return new RingPlan(numNodes, length, inOneProcess ? LOCAL_PIECE : REMOTE_PIECE);
  }

  /**
   * Begins the node's next all-reduce; pieces that have waited for it are left to whoever waits.
   */
  private synchronized Share begin(RingPlan plan, double[] values, Completion completion) {
    if (turn != null) {
      throw new IllegalStateException(
          this + ": node " + node + " is in an all-reduce already, or one has failed");
    }
    Share begun = new Share(node, sequence, plan, values, completion);
    turn = begun;
    if (!early.isEmpty()) {
      ring.offer(early);
      early.clear();
    }
    return begun;
  }

  private synchronized void end() {
    turn = null;
    sequence++;
  }

  /** What the node is in, or null. */
  @Nullable Share turn() {
    return turn;
  }

  /** The node's part of an all-reduce, or null if it is not in it. */
  private @Nullable Share turn(long wanted) {
    Share current = turn;
    return current != null && current.sequence == wanted ? current : null;
  }

  /** The node's part of a piece's all-reduce, or null if it has not begun: then the piece waits. */
  private @Nullable Share turnOrKeep(Piece piece) {
    long wanted = piece.at().sequence();
    Share current = turn(wanted);
    if (current != null) {
      return current;
    }
    synchronized (this) {
      current = turn(wanted);
      if (current == null && wanted < sequence) {
        throw new IllegalStateException(this + ": node " + node + " is past all-reduce " + wanted);
      }
      if (current == null) {
        early.add(piece);
      }
      return current;
    }
  }

  private void await(Share begun) throws InterruptedException {
    int left = begun.numLeft();
    long deadline = System.nanoTime() + maxWait.toNanos();
    while (!begun.isDone()) {
      Throwable failure = begun.failure() != null ? begun.failure() : ring.failure();
      if (failure != null) {
        throw new AllReduceException(
            "%s: node %d failed in all-reduce %d: %s"
                .formatted(this, node, begun.sequence, failure.getMessage()),
            failure);
      }
      Piece piece = ring.poll();
      if (piece != null) {
        carry(piece);
        continue;
      }
      long nanos = deadline - System.nanoTime();
      if (nanos <= 0) {
        // As long as pieces come and go, nobody is waited for in vain.
        if (begun.numLeft() == left) {
          throw timeout(begun);
        }
        left = begun.numLeft();
        nanos = maxWait.toNanos();
        deadline = System.nanoTime() + nanos;
      }
      LockSupport.parkNanos(this, nanos);
      if (Thread.interrupted()) {
        begun.fail(new InterruptedException(this + ": interrupted"));
        throw new InterruptedException(this + ": node " + node + " was interrupted");
      }
    }
  }

  private AllReduceException timeout(Share begun) {
    int missing = begun.numToReceive();
    String whom =
        missing > 0
            ? "its predecessor, node %d (%d chunks missing)"
                .formatted(Math.floorMod(node - 1, numNodes), missing)
            : "its successor, node %d, to read".formatted((node + 1) % numNodes);
    AllReduceException late =
        new AllReduceException(
            "%s: node %d waited %d ms in all-reduce %d for %s; check the link between %s and %s"
                .formatted(
                    this,
                    node,
                    maxWait.toMillis(),
                    begun.sequence,
                    whom,
                    addresses.get(node),
                    addresses.get(Math.floorMod(missing > 0 ? node - 1 : node + 1, numNodes))),
            null);
    begun.fail(late);
    return late;
  }

  /** Brings a piece to the node of its hop and on, as far as nodes are here and have begun. */
  private void carry(@Nullable Piece piece) {
    while (piece != null) {
      int receiver = piece.at().receiver(numNodes);
      RingAllReduce to = ring.find(receiver);
      if (to == null) {
        throw new IllegalStateException(
            "%s: node %d disconnected with chunks in flight".formatted(this, receiver));
      }
      Share current = to.turnOrKeep(piece);
      piece = current == null ? null : to.take(current, piece);
    }
  }

  /** Adds or takes over the values; what goes on in this process, or null. */
  private @Nullable Piece take(Share current, Piece piece) {
    Share from = piece.from();
    try {
      current.take(piece);
    } catch (RuntimeException e) {
      current.fail(e);
      if (from != null) {
        from.fail(e);
      }
      return null;
    }
    if (from != null) {
      from.delivered();
    }
    Piece next = passOn(current, piece.at().next());
    current.received();
    return next;
  }

  /** Sends a piece of the node's array on; if the next node is in this process, returns it. */
  private @Nullable Piece passOn(Share current, PieceHeader at) {
    RingPlan plan = current.plan;
    int next = at.receiver(numNodes);
    if (at.hop() > plan.numHops()) {
      return null;
    }
    if (at.isRounded() && at.hop() <= numNodes) {
      // Also within a process, and in the sender's own array, so that all nodes get the same bits.
      round(current.values, plan.begin(at.chunk(), at.piece()), plan.end(at.chunk(), at.piece()));
    }
    if (ring.find(next) != null) {
      return new Piece(at, current.values, 0, current);
    }

    CompletableFuture<Void> unused =
        endpoint
            .upload(
                addresses.get(next),
                "node %d's chunk for node %d in all-reduce %d".formatted(node, next, at.sequence()),
                PieceHeader.CODEC.encode(at),
                new ValuesSource(
                    at.wire(current.values),
                    plan.begin(at.chunk(), at.piece()),
                    plan.end(at.chunk(), at.piece())),
                maxWait)
            .whenComplete(
                (nothing, failure) -> {
                  if (failure == null) {
                    current.delivered();
                  } else {
                    current.fail(failure);
                  }
                });
    return null;
  }

  private static void round(double[] values, int from, int to) {
    for (int j = from; j < to; j++) {
      values[j] = (float) values[j];
    }
  }

  @Override
  public void close() {
    Ring.leave(process, runId, node);
    Share current = turn;
    if (current != null && !current.isDone()) {
      current.fail(new IllegalStateException(this + " was closed"));
    }
    endpoint.close();
  }

  @Override
  public String toString() {
    return "run " + runId;
  }

  /** Takes pieces from other processes; on event loops. */
  private final class Pieces implements RequestHandler {
    @Override
    public void handle(ByteBuffer request, Reply reply) {
      throw new IllegalArgumentException(
          RingAllReduce.this + ": this endpoint accepts no requests");
    }

    /** Values go straight into the node's array if it has begun, else into a buffer. */
    @Override
    public ValuesSink upload(ByteBuffer bytes) {
      PieceHeader at = PieceHeader.CODEC.decode(bytes);
      if (!at.runId().equals(runId) || at.receiver(numNodes) != node) {
        throw new IllegalArgumentException(
            "this endpoint serves run %s with node %s, the chunk is for run %s"
                .formatted(runId, node, at.runId()));
      }
      RingPlan plan = plan(at.length());
      check(plan.has(at), "no such chunk: %s", at);
      int begin = plan.begin(at.chunk(), at.piece());
      int length = plan.end(at.chunk(), at.piece()) - begin;
      Share current = turn(at.sequence());
      if (current == null) {
        double[] kept = new double[length];
        return new PieceSink(at.wire(kept), 0, length, new Piece(at, kept, begin, null));
      }
      current.requireLength(at.length());
      Piece piece = new Piece(at, current.values, 0, null);
      Values values = at.wire(current.values);
      if (!plan.isSum(at.hop())) {
        return new PieceSink(values, begin, begin + length, piece);
      }
      return new PieceSink(values, begin, begin + length, piece) {
        @Override
        protected void put(int place, ByteBuffer more) {
          current.add(place, more, at);
        }
      };
    }
  }

  /** Carries a piece on when all its values are there. */
  private class PieceSink extends ValuesSink {
    private final Piece piece;

    PieceSink(Values vector, int begin, int end, Piece piece) {
      super(vector, begin, end);
      this.piece = piece;
    }

    @Override
    public void complete() {
      super.complete();
      carry(piece);
    }

    @Override
    public void failed(@Nullable Throwable cause) {
      Share current = turn(piece.at().sequence());
      if (current != null) {
        int before = Math.floorMod(node - 1, numNodes);
        current.fail(
            new IllegalStateException(
                "the connection from node " + before + " was lost inside a chunk", cause));
      }
    }
  }

  /** An all-reduce could not be finished; the message names run, node and whom it waited for. */
  public static final class AllReduceException extends RuntimeException {
    AllReduceException(String message, @Nullable Throwable cause) {
      super(message, cause);
    }
  }
}
