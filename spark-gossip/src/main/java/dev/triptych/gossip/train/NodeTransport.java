package dev.triptych.gossip.train;

import dev.triptych.gossip.algorithm.DenseMessage;
import dev.triptych.gossip.rounds.EpochRequest.Complaint;
import dev.triptych.gossip.train.NodeMessage.Announced;
import dev.triptych.gossip.train.NodeMessage.Envelope;
import dev.triptych.gossip.train.NodeMessage.OfRound;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RequestHandler;
import dev.triptych.spark.transport.RequestHandler.Reply;
import dev.triptych.spark.transport.TransportException.ConnectionLostException;
import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import dev.triptych.spark.transport.Values;
import dev.triptych.spark.transport.ValuesSink;
import dev.triptych.spark.transport.ValuesSource;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Brings messages to nodes, wherever they are: by a method call inside a process, through an {@link
 * Endpoint} between processes. What a lost connection is repeated, so a message may come twice.
 * Thread-safe.
 */
final class NodeTransport implements AutoCloseable {
  private static final int MAX_REPEATS = 3;
  private static final int UPLOAD_BYTES = 64 << 10;
  private static final ByteBuffer ACCEPTED = ByteBuffer.allocate(0);

  /** Where a node gets its messages. */
  interface Mailbox {
    /**
     * Takes a message; must not block.
     *
     * @param accepted called once, now or later by any thread, when the sender may go on
     */
    void take(int sender, NodeMessage message, Runnable accepted);

    /** The node waits for nobody any more, and nobody has to wait for it. */
    default void halt() {}
  }

  /** A node has waited in vain for its neighbors. The driver finds out why, and tells the user. */
  static final class NeighbourTimeoutException extends RuntimeException {
    private static final long serialVersionUID = 1L;
    final transient Complaint complaint;

    NeighbourTimeoutException(int node, long round, List<Integer> others) {
      this.complaint = new Complaint(node, round, others);
    }
  }

  /** A node of a run. */
  record Place(String runId, int node) {}

  private static final Map<Place, Mailbox> HERE = new ConcurrentHashMap<>();

  private final String runId;
  private final Duration maxWait;
  private final Map<Place, Mailbox> process;
  private final Map<Integer, Mailbox> hosted = new ConcurrentHashMap<>();
  private final Endpoint endpoint;
  private volatile Map<Integer, Address> addresses = Map.of();
  private volatile boolean closed;

  /**
   * For a task in Spark's driver or an executor.
   *
   * @param runId unique in the cluster
   * @param maxWait bound of every message, and of a node's waits for others
   */
  NodeTransport(String runId, Duration maxWait) {
    this(
        runId,
        maxWait,
        HERE,
        handler -> Endpoint.open("nodes of run " + runId, 1, handler).metered());
  }

  /**
   * @param process the mailboxes of all nodes in this process, whichever task they belong to
   * @param endpoint opens an endpoint with a handler
   */
  NodeTransport(
      String runId,
      Duration maxWait,
      Map<Place, Mailbox> process,
      Function<RequestHandler, Endpoint> endpoint) {
    this.runId = runId;
    this.maxWait = maxWait;
    this.process = process;
    this.endpoint = endpoint.apply(new Incoming());
  }

  /** A node of this task gets its messages from now on. */
  void host(int node, Mailbox mailbox) {
    hosted.put(node, mailbox);
    process.put(new Place(runId, node), mailbox);
  }

  Duration maxWait() {
    return maxWait;
  }

  /** Where others reach this task's nodes. */
  Endpoint endpoint() {
    return endpoint;
  }

  /** Tells where the run's nodes are now. */
  void connect(Map<Integer, Address> everybody) {
    addresses = Map.copyOf(everybody);
  }

  /** Where a node is now, or null if nobody has told. */
  @Nullable Address address(int node) {
    return addresses.get(node);
  }

  /** Sends a message; the future is done when the receiver has accepted it. */
  CompletableFuture<Void> send(int sender, int receiver, NodeMessage message) {
    CompletableFuture<Void> accepted = new CompletableFuture<>();
    Mailbox local = process.get(new Place(runId, receiver));
    if (local == null) {
      transmit(new Envelope(runId, sender, receiver, message), MAX_REPEATS, accepted);
      return accepted;
    }
    local.take(sender, message, () -> accepted.complete(null));
    return accepted.isDone()
        ? accepted
        : accepted.completeOnTimeout(null, maxWait.toNanos(), TimeUnit.NANOSECONDS);
  }

  private void transmit(Envelope envelope, int repeats, CompletableFuture<Void> accepted) {
    Address peer = address(envelope.receiver());
    if (peer == null) {
      throw new IllegalStateException(
          "run %s: node %d has no address".formatted(runId, envelope.receiver()));
    }
    CompletableFuture<?> unused =
        request(peer, envelope)
            .whenComplete(
                (response, failure) -> {
                  if (failure == null) {
                    accepted.complete(null);
                  } else if (failure instanceof ConnectionLostException && repeats > 0 && !closed) {
                    transmit(envelope, repeats - 1, accepted);
                  } else {
                    accepted.completeExceptionally(failure);
                  }
                });
  }

  /** Long vectors are uploads: written from their array, read into another. */
  private CompletableFuture<?> request(Address peer, Envelope envelope) {
    String what = "node " + envelope.sender() + "'s message to node " + envelope.receiver();
    if (envelope.message() instanceof OfRound message
        && message.content() instanceof DenseMessage dense
        && dense.payloadBytes() >= UPLOAD_BYTES) {
      Announced announced =
          new Announced(message.round(), dense.vector().valueBytes(), dense.length());
      Envelope header = new Envelope(runId, envelope.sender(), envelope.receiver(), announced);
      ValuesSource body = new ValuesSource(dense.vector(), 0, dense.length());
      return endpoint.upload(peer, what, NodeMessage.CODEC.encode(header), body, maxWait);
    }
    return endpoint.call(peer, what, NodeMessage.CODEC.encode(envelope), maxWait);
  }

  /**
   * Returns whether a node of this run refused a message. Any other refusal means that the receiver
   * is gone and another endpoint has its port, which is likely in a pinned range.
   */
  boolean isFromThisRun(RemoteFailureException refusal) {
    return String.valueOf(refusal.getMessage()).startsWith(refusalPrefix());
  }

  private String refusalPrefix() {
    return "run " + runId + ": message refused: ";
  }

  /** Ends the waits of this task's nodes, now and from now on; nobody else is told. */
  void halt() {
    hosted.values().forEach(Mailbox::halt);
  }

  @Override
  public void close() {
    closed = true;
    halt();
    hosted.forEach((node, mailbox) -> process.remove(new Place(runId, node), mailbox));
    endpoint.close();
  }

  /** What comes from other processes; on event loops. */
  private final class Incoming implements RequestHandler {
    @Override
    public void handle(ByteBuffer request, Reply reply) {
      Envelope envelope = NodeMessage.CODEC.decode(request);
      deliver(
          mailboxFor(envelope),
          envelope.sender(),
          envelope.message(),
          () -> reply.success(ACCEPTED.duplicate()));
    }

    private void deliver(Mailbox mailbox, int sender, NodeMessage message, Runnable accepted) {
      try {
        mailbox.take(sender, message, accepted);
      } catch (RuntimeException e) {
        throw new IllegalArgumentException(refusalPrefix() + e.getMessage(), e);
      }
    }

    @Override
    public ValuesSink upload(ByteBuffer header) {
      Envelope envelope = NodeMessage.CODEC.decode(header);
      Mailbox mailbox = mailboxFor(envelope);
      if (!(envelope.message() instanceof Announced announced)) {
        throw new IllegalArgumentException("an upload without its header");
      }
      DenseMessage content = room(announced);
      return new ValuesSink(content.vector(), 0, content.length()) {
        @Override
        public void complete() {
          super.complete();
          deliver(mailbox, envelope.sender(), new OfRound(announced.round(), content), () -> {});
        }
      };
    }

    private Mailbox mailboxFor(Envelope envelope) {
      Mailbox mailbox = hosted.get(envelope.receiver());
      if (!envelope.runId().equals(runId) || mailbox == null) {
        throw new IllegalArgumentException(
            "this endpoint serves run %s with nodes %s, the message is for run %s and node %d"
                .formatted(runId, hosted.keySet(), envelope.runId(), envelope.receiver()));
      }
      return mailbox;
    }

    private DenseMessage room(Announced announced) {
      int length = announced.length();
      boolean isDouble = announced.valueBytes() == Double.BYTES;
      if ((long) length * announced.valueBytes() > Endpoint.MAX_BODY_BYTES) {
        throw new IllegalArgumentException(refusalPrefix() + "upload of " + length + " values");
      }
      return new DenseMessage(
          isDouble ? new Values.Doubles(new double[length]) : new Values.Floats(new float[length]));
    }
  }
}
