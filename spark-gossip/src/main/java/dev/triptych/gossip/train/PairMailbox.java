package dev.triptych.gossip.train;

import dev.triptych.gossip.pairing.PairMessage;
import dev.triptych.gossip.pairing.PairingNode;
import dev.triptych.gossip.train.NodeMessage.OfPair;
import dev.triptych.gossip.train.NodeTransport.NeighbourTimeoutException;
import dev.triptych.spark.transport.Address;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One {@link PairingNode} between its own thread, which computes gradients, and those that bring
 * messages: what arrives is averaged on the thread that brings it. One small lock; messages leave
 * when it is free again, so nobody ever holds two. Thread-safe.
 */
final class PairMailbox implements NodeTransport.Mailbox {
  private static final Logger log = LoggerFactory.getLogger(PairMailbox.class);
  private static final long TICK_MILLIS = 50;

  private final NodeTransport transport;
  private final Set<UnderWay> underWay = ConcurrentHashMap.newKeySet();
  // Guarded by this, as all that follows.
  private final PairingNode node;
  private final NodeTally tally;
  private boolean halted;

  private record UnderWay(int to, @Nullable Address at, Class<?> kind, long number) {}

  /** A node that can be reached from now on, and whose bytes are added to the tally. */
  PairMailbox(NodeTransport transport, PairingNode node, NodeTally tally) {
    this.transport = transport;
    this.tally = tally;
    this.node = node;
    transport.host(node.node(), this);
  }

  /**
   * Starts an average with a neighbour that this node asks, if one is free.
   *
   * @throws NeighbourTimeoutException if one owes an answer for too long
   */
  void start() {
    List<Integer> silent = silentFor(transport.maxWait().toNanos());
    if (!silent.isEmpty()) {
      throw new NeighbourTimeoutException(node.node(), 0, silent);
    }
    during(
        out -> {
          node.tick(System.nanoTime(), out);
          node.start(System.nanoTime(), out);
        });
  }

  /**
   * Copies the weights.
   *
   * @return how many averages have changed them so far
   */
  synchronized long read(double[] into) {
    System.arraycopy(node.weights(), 0, into, 0, into.length);
    return node.numAverages();
  }

  /** Returns a copy of the weights. */
  synchronized double[] weights() {
    return node.weights().clone();
  }

  /** Uses the node while no message changes it. */
  synchronized <T> T locked(Function<PairingNode, T> use) {
    return use.apply(node);
  }

  /** Gives this node's weights to one that has none. */
  void give(int other) {
    send(other, new PairMessage.Weights(weights()));
  }

  /** Whether the epoch is over for this node. */
  synchronized boolean isHalted() {
    return halted;
  }

  /** Waits until this node's average is done, or its patience over, or this is halted. */
  void awaitAverage() throws InterruptedException {
    await(() -> node.isWaiting() ? silentFor(0) : List.of());
  }

  /**
   * Waits until all neighbours have answered, or this is halted.
   *
   * @throws NeighbourTimeoutException if that takes too long
   */
  void awaitAnswers() throws InterruptedException {
    await(() -> silentFor(0));
  }

  /**
   * Waits until a node that had none has the weights of another one, or this is halted.
   *
   * @return whether it has them
   * @throws NeighbourTimeoutException if that takes too long
   */
  boolean awaitWeights(int donor) throws InterruptedException {
    await(() -> node.isJoining() ? List.of(donor) : List.of());
    synchronized (this) {
      return !node.isJoining();
    }
  }

  /**
   * @param awaited nodes that are waited for, none when the wait is over
   */
  private void await(Supplier<List<Integer>> awaited) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException(); // also if there is nothing to wait for
    }
    long deadline = System.nanoTime() + transport.maxWait().toNanos();
    while (true) {
      synchronized (this) {
        List<Integer> others = awaited.get();
        if (halted || others.isEmpty()) {
          return;
        } else if (System.nanoTime() > deadline) {
          throw new NeighbourTimeoutException(node.node(), 0, others);
        }
        TimeUnit.MILLISECONDS.timedWait(this, TICK_MILLIS);
      }
      during(out -> node.tick(System.nanoTime(), out));
    }
  }

  private synchronized List<Integer> silentFor(long nanos) {
    return node.unanswered(System.nanoTime(), nanos);
  }

  @Override
  public void take(int sender, NodeMessage message, Runnable accepted) {
    if (message instanceof OfPair ofPair) {
      during(
          out -> {
            tally.bytesReceived += ofPair.content().payloadBytes();
            node.receive(sender, ofPair.content(), out);
          });
    }
    accepted.run();
  }

  @Override
  public synchronized void halt() {
    halted = true;
    notifyAll();
  }

  private void during(Consumer<PairingNode.Outbox> event) {
    record Sent(int to, PairMessage message) {}
    List<Sent> out = new ArrayList<>(2);
    synchronized (this) {
      event.accept((to, message) -> out.add(new Sent(to, message)));
      notifyAll();
    }
    out.forEach(each -> send(each.to(), each.message()));
  }

  /** Sends a message, unless the same one is still under way: a dead node must not cost memory. */
  private void send(int to, PairMessage message) {
    UnderWay sent = new UnderWay(to, transport.address(to), message.getClass(), message.number());
    if (!underWay.add(sent)) {
      return;
    }
    synchronized (this) {
      tally.bytesSent += message.payloadBytes();
    }
    CompletableFuture<?> unused =
        transport
            .send(node.node(), to, new OfPair(message))
            .whenComplete(
                (accepted, failure) -> {
                  underWay.remove(sent);
                  if (failure != null) {
                    log.debug("node {} cannot reach node {}", node.node(), to);
                    during(outbox -> node.waitNoMore(to, outbox));
                  }
                });
  }
}
