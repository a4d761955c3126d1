package dev.triptych.gossip.train;

import dev.triptych.gossip.algorithm.Message;
import dev.triptych.gossip.rounds.Neighbourhood;
import dev.triptych.gossip.rounds.RoundInbox;
import dev.triptych.gossip.train.NodeMessage.AreYouNear;
import dev.triptych.gossip.train.NodeMessage.OfRound;
import dev.triptych.gossip.train.NodeTransport.NeighbourTimeoutException;
import dev.triptych.spark.transport.TransportException.CallTimeoutException;
import dev.triptych.spark.transport.TransportException.ConnectionLostException;
import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import dev.triptych.spark.worker.TaskWait;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * One node's messages in the rounds of an epoch. Its thread sends and receives, and in the end
 * waits until all has {@link #arrived}; others bring what the {@link RoundInbox} collects.
 * Thread-safe, but for one thread that sends and receives.
 */
final class RoundMailbox implements NodeTransport.Mailbox {
  /**
   * Rounds whose messages may be under way. What a neighbour says back takes up to four times as
   * long as its own message, which the next round waits for, and should hold nobody up.
   */
  static final int ROUNDS_UNDER_WAY = 4;

  private final NodeTransport transport;
  private final int node;
  private final Neighbourhood neighbourhood;
  // What was sent and the neighbours have not accepted yet.
  private final Queue<Sent> underWay = new ConcurrentLinkedQueue<>();
  // Guarded by this, as all that follows.
  private final RoundInbox inbox;
  private final List<FarAhead> farAhead = new ArrayList<>();

  private boolean halted;

  /** A node that can be reached from now on. */
  RoundMailbox(NodeTransport transport, int node, Neighbourhood neighbourhood) {
    this.transport = transport;
    this.node = node;
    this.neighbourhood = neighbourhood;
    this.inbox = neighbourhood.inbox(node);
    transport.host(node, this);
  }

  /**
   * Sends a message to all that hear this node. First waits until they have accepted the one of
   * four rounds before: neighbours that this node does not hear in turn accept it once they are
   * near its round. So a fast node never fills a slow one's memory.
   *
   * @param message handed over: nobody changes it from now on
   * @return payload bytes sent, for each neighbour once, in memory or not; when the thread is
   *     interrupted, nothing is sent and its next {@link #receive} says so
   * @throws dev.triptych.spark.transport.TransportException.RemoteFailureException if a neighbour
   *     refuses a message
   */
  long send(long round, Message message) {
    try {
      accepted(round - ROUNDS_UNDER_WAY);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return 0;
    }
    int[] receivers = neighbourhood.receivers(node, round);
    for (int receiver : receivers) {
      CompletableFuture<Void> received =
          transport.send(node, receiver, new OfRound(round, message));
      underWay.add(
          new Sent(
              round,
              neighbourhood.isMutual(node, receiver)
                  ? received
                  : received.thenCompose(
                      nothing -> transport.send(node, receiver, new AreYouNear(round)))));
    }
    return receivers.length * message.payloadBytes();
  }

  /**
   * Waits for what this node has sent. A neighbour that could not be reached has either done all
   * its rounds, or is lost, or cut off; those who wait for each other find out.
   */
  void arrived() throws InterruptedException {
    accepted(Long.MAX_VALUE);
  }

  private void accepted(long untilRound) throws InterruptedException {
    for (Sent message : underWay) {
      if (message.round() > untilRound) {
        return; // they are in the order of the rounds
      }
      try {
        TaskWait.forValue(message.accepted());
      } catch (ConnectionLostException | CallTimeoutException e) {
        // see above
      } catch (RemoteFailureException e) {
        if (transport.isFromThisRun(e)) {
          throw e;
        }
      } finally {
        underWay.remove(message);
      }
    }
  }

  /**
   * Waits for the current round's messages.
   *
   * @return in ascending order of the senders, or null when this was halted
   * @throws NeighbourTimeoutException if they do not all come within the bound
   */
  synchronized Message @Nullable [] receive() throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    long deadline = System.nanoTime() + transport.maxWait().toNanos();
    while (!halted && !inbox.isComplete()) {
      long left = deadline - System.nanoTime();
      if (left <= 0) {
        List<Integer> missing = Arrays.stream(inbox.missing()).boxed().toList();
        throw new NeighbourTimeoutException(node, inbox.round(), missing);
      }
      TimeUnit.NANOSECONDS.timedWait(this, left);
    }
    if (halted) {
      return null;
    }
    Message[] messages = inbox.take();
    acceptThoseNear();
    return messages;
  }

  @Override
  public synchronized void take(int sender, NodeMessage message, Runnable accepted) {
    if (message instanceof AreYouNear question) {
      farAhead.add(new FarAhead(question.round(), accepted));
      acceptThoseNear();
      return;
    }
    if (message instanceof OfRound ofRound) {
      inbox.offer(sender, ofRound.round(), ofRound.content());
    }
    notifyAll();
    accepted.run();
  }

  @Override
  public synchronized void halt() {
    halted = true;
    underWay.forEach(message -> message.accepted().complete(null));
    notifyAll();
    acceptThoseNear();
  }

  private void acceptThoseNear() {
    farAhead.removeIf(
        sender -> {
          boolean near = halted || inbox.isNear(sender.round());
          if (near) {
            sender.accepted().run();
          }
          return near;
        });
  }

  /** A message that its receiver has not accepted yet. */
  private record Sent(long round, CompletableFuture<Void> accepted) {}

  /** A sender that waits until this node is near its round. */
  private record FarAhead(long round, Runnable accepted) {}
}
