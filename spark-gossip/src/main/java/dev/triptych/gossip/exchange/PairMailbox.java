package dev.triptych.gossip.exchange;

import dev.triptych.gossip.exchange.NodeMessage.OfPair;
import dev.triptych.gossip.pairing.PairMessage;
import dev.triptych.gossip.pairing.PairingNode;
import dev.triptych.gossip.rounds.EpochRequest.Complaint;
import dev.triptych.spark.transport.Address;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One {@link PairingNode} between its own thread, which computes gradients, and those that bring
 * messages: what arrives is averaged on the thread that brings it. One small lock; messages leave
 * when it is free again, so nobody ever holds two. Thread-safe.
 */
public final class PairMailbox implements NodeTransport.Mailbox {
  private static final Logger log = LoggerFactory.getLogger(PairMailbox.class);
  private static final long TICK_MILLIS = 50;

  private final NodeTransport transport;
  private final Set<UnderWay> underWay = ConcurrentHashMap.newKeySet();
  // Guarded by this, as all that follows.
  private final PairingNode node;
  private long vectorsSent;
  private long vectorsReceived;
  private boolean halted;

  private record UnderWay(int to, @Nullable Address at, Class<?> kind, long number) {}

  /** A node that can be reached from now on. */
  public PairMailbox(NodeTransport transport, PairingNode node) {
    this.transport = transport;
    this.node = node;
    transport.host(node.node(), this);
  }

  /**
   * Starts an average with a neighbour that this node asks, if one is free.
   *
   * @throws NeighbourTimeoutException if one owes an answer for too long
   */
  public void start() {
    List<Integer> silent = silentFor(transport.maxWait().toNanos());
    if (!silent.isEmpty()) {
      throw tooLong(silent);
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
  public synchronized long read(double[] into) {
    System.arraycopy(node.weights(), 0, into, 0, into.length);
    return node.numAverages();
  }

  /**
   * Does one of the node's own steps: changes the weights, in place.
   *
   * @return how many averages have changed them so far
   */
  public synchronized long step(Consumer<double[]> change) {
    change.accept(node.weights());
    return node.numAverages();
  }

  /** The weights now, and what it took. */
  public synchronized Moment now() {
    return new Moment(node.weights().clone(), node.numStarted(), vectorsSent, vectorsReceived);
  }

  /**
   * A node at one moment.
   *
   * @param weights a copy
   * @param numStarted averages that it has started and that are done
   * @param vectorsSent weight vectors sent so far, in memory or not
   * @param vectorsReceived weight vectors received so far
   */
  public record Moment(double[] weights, long numStarted, long vectorsSent, long vectorsReceived) {}

  /** Gives this node's weights to one that has none. */
  public void give(int other) {
    send(other, new PairMessage.Weights(now().weights()));
  }

  /** Whether the epoch is over for this node. */
  public synchronized boolean isHalted() {
    return halted;
  }

  /** Waits until this node's average is done, or its patience over, or this is halted. */
  public void awaitAverage() throws InterruptedException {
    await(() -> node.isWaiting() ? silentFor(0) : List.of());
  }

  /**
   * Waits until all neighbours have answered, or this is halted.
   *
   * @throws NeighbourTimeoutException if that takes too long
   */
  public void awaitAnswers() throws InterruptedException {
    await(() -> silentFor(0));
  }

  /**
   * Waits until a node that had none has the weights of another one, or this is halted.
   *
   * @return whether it has them
   * @throws NeighbourTimeoutException if that takes too long
   */
  public boolean awaitWeights(int donor) throws InterruptedException {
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
          throw tooLong(others);
        }
        TimeUnit.MILLISECONDS.timedWait(this, TICK_MILLIS);
      }
      during(out -> node.tick(System.nanoTime(), out));
    }
  }

  private synchronized List<Integer> silentFor(long nanos) {
    return node.unanswered(System.nanoTime(), nanos);
  }

  private NeighbourTimeoutException tooLong(List<Integer> others) {
    return new NeighbourTimeoutException(
        "run %s: node %d waited %d ms for nodes %s"
            .formatted(transport.runId(), node.node(), transport.maxWait().toMillis(), others),
        new Complaint(node.node(), 0, others));
  }

  @Override
  public void take(int sender, NodeMessage message, Runnable accepted) {
    if (message instanceof OfPair ofPair) {
      during(
          out -> {
            vectorsReceived += ofPair.content().numValues() > 0 ? 1 : 0;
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
      vectorsSent += message.numValues() > 0 ? 1 : 0;
    }
    CompletableFuture<?> unused =
        transport
            .send(node.node(), to, new OfPair(message))
            .whenComplete(
                (accepted, failure) -> {
                  underWay.remove(sent);
                  if (failure != null) {
                    log.debug(
                        "{}: node {} cannot reach node {}", transport.runId(), node.node(), to);
                    during(outbox -> node.waitNoMore(to, outbox));
                  }
                });
  }
}
