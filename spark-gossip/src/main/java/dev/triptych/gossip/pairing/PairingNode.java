package dev.triptych.gossip.pairing;

import dev.triptych.gossip.pairing.PairMessage.Answer;
import dev.triptych.gossip.pairing.PairMessage.Request;
import dev.triptych.gossip.pairing.PairMessage.Settled;
import dev.triptych.gossip.pairing.PairMessage.Weights;
import dev.triptych.gossip.topology.Topology;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * One node's side of asynchronous pairwise averaging, (x_i, x_j) ← (x_i + x_j)/2, while the same
 * nodes take part. A pure state machine; its owner sees to it that one thread at a time uses it,
 * also for the weights.
 *
 * <p>{@link #start} sends x_i to a random partner. From then until the answer the node is waiting:
 * it holds requests of others, so x_i changes by its own gradients only, which commute with the
 * average. The partner adds d = (x_i − x_j)/2 to its weights the moment it is not waiting itself,
 * and answers −d, which the starter adds to its own: what one gains the other loses, and without a
 * gradient in between both have the mean.
 *
 * <p>No deadlock: a node waits only for one that is higher in the {@link PairOrder}, so the highest
 * waiting node waits for one that does not wait, and that one answers at once.
 *
 * <p>No half average: the partner decides each number once and repeats its answer until the starter
 * has settled it; the starter asks for a number until it is answered, with whatever its weights are
 * by then. If that takes longer than its patience, the node goes on without waiting and the
 * difference comes late: then the sum of the weights is kept but for a moment there is no mean.
 * What is lost is the weights of a node that dies.
 */
public final class PairingNode {
  /** Where messages go; called during an event. */
  @FunctionalInterface
  public interface Outbox {
    void send(int to, PairMessage message);
  }

  private final int node;
  private final Patience patience;
  private final double[] weights;
  private final Neighbour[] neighbours;
  private final SplittableRandom random;
  // The latest request of each neighbor that is not served yet, in the order of their first.
  private final Map<Neighbour, Request> held = new LinkedHashMap<>();
  private @Nullable Neighbour waitingFor;
  private boolean joining;
  private long lastNumber;
  private long numAverages;
  private long numStarted;

  /**
   * @param weights x_i, handed over and changed in place
   * @param joining whether it has no weights yet: then it holds what comes until some are sent
   * @param seed of the choice of partners
   */
  public PairingNode(
      int node, PairOrder order, double[] weights, boolean joining, Patience patience, long seed) {
    this.node = node;
    this.patience = patience;
    this.weights = weights;
    this.joining = joining;
    this.random = new SplittableRandom(seed * 0x9E3779B97F4A7C15L + node);
    this.neighbours =
        Arrays.stream(order.neighbours(node))
            .mapToObj(other -> new Neighbour(other, order.asks(node, other)))
            .toArray(Neighbour[]::new);
  }

  /** 0-based. */
  public int node() {
    return node;
  }

  /** x_i, live: the owner may add its gradients at any time, and must not while an event runs. */
  public double[] weights() {
    return weights;
  }

  /** Whether it has no weights yet. */
  public boolean isJoining() {
    return joining;
  }

  /** Whether an average that it has started is neither done nor given up. */
  public boolean isWaiting() {
    return waitingFor != null;
  }

  /** Averages that have changed this node's weights, whoever started them. */
  public long numAverages() {
    return numAverages;
  }

  /** Those of them that this node started. */
  public long numStarted() {
    return numStarted;
  }

  /** The partners that owe an answer, for so many nanoseconds at least, ascending. */
  public List<Integer> unanswered(long now, long nanos) {
    return Arrays.stream(neighbours)
        .filter(neighbour -> neighbour.open != 0 && now - neighbour.since >= nanos)
        .map(neighbour -> neighbour.number)
        .toList();
  }

  /**
   * Starts an average with a partner, if there is one that owes no answer.
   *
   * @param now in nanoseconds from anywhere, as in all events
   * @return whether one was started
   * @throws IllegalStateException if the node waits or has no weights yet
   */
  public boolean start(long now, Outbox out) {
    if (waitingFor != null || joining) {
      throw new IllegalStateException("node " + node + " cannot start an average now");
    }
    Neighbour[] free =
        Arrays.stream(neighbours)
            .filter(neighbour -> neighbour.partner && neighbour.open == 0)
            .toArray(Neighbour[]::new);
    if (free.length == 0) {
      return false;
    }
    Neighbour partner = free[random.nextInt(free.length)];
    partner.open = ++lastNumber;
    partner.since = now;
    waitingFor = partner;
    ask(partner, now, out);
    return true;
  }

  private void ask(Neighbour partner, long now, Outbox out) {
    partner.asked = now;
    out.send(partner.number, new Request(partner.open, weights.clone()));
  }

  /**
   * A message came in.
   *
   * @throws IllegalArgumentException if it cannot have come from that node, or is of another length
   */
  public void receive(int from, PairMessage message, Outbox out) {
    int length = message.values().length;
    if (length != 0 && length != weights.length) {
      throw new IllegalArgumentException(
          "node %d has %d weights, a message of node %d has %d"
              .formatted(node, weights.length, from, length));
    }
    if (message instanceof Request request) {
      requested(neighbour(from), request, out);
    } else if (message instanceof Answer answer) {
      answered(neighbour(from), answer, out);
    } else if (message instanceof Settled settled) {
      Neighbour sender = neighbour(from);
      if (settled.number() == sender.decided) {
        sender.answer = null;
      }
    } else if (message instanceof Weights given && joining) {
      System.arraycopy(given.values(), 0, weights, 0, weights.length);
      joining = false;
      serveHeld(out);
    }
  }

  /** Time goes by: gives up waiting, and asks again. */
  public void tick(long now, Outbox out) {
    for (Neighbour neighbour : neighbours) {
      if (neighbour.open != 0 && now - neighbour.asked > patience.retry()) {
        ask(neighbour, now, out);
      }
    }
    if (waitingFor != null && now - waitingFor.since > patience.patience()) {
      waitNoMore(waitingFor.number, out);
    }
  }

  /** Ends the wait for this neighbour, who has answered, or cannot be reached. */
  public void waitNoMore(int peer, Outbox out) {
    if (waitingFor != null && waitingFor.number == peer) {
      waitingFor = null;
      serveHeld(out);
    }
  }

  private void requested(Neighbour sender, Request request, Outbox out) {
    if (sender.partner) {
      throw new IllegalArgumentException(
          "node " + sender.number + " does not ask node " + node + ", it is asked");
    }
    if (request.number() <= sender.decided) {
      Answer answer = sender.answer;
      if (answer != null && request.number() == sender.decided) {
        out.send(sender.number, answer);
      }
      return;
    }
    held.merge(sender, request, (old, next) -> old.number() < next.number() ? next : old);
    if (!joining && waitingFor == null) {
      serveHeld(out);
    }
  }

  private void serveHeld(Outbox out) {
    while (!held.isEmpty()) {
      Neighbour next = held.keySet().iterator().next();
      serve(next, Objects.requireNonNull(held.remove(next)), out);
    }
  }

  private void serve(Neighbour starter, Request request, Outbox out) {
    double[] theirs = request.values();
    double[] difference = new double[theirs.length];
    for (int p = 0; p < difference.length; p++) {
      double half = (theirs[p] - weights[p]) / 2;
      weights[p] += half;
      difference[p] = -half;
    }
    numAverages++;
    starter.decided = request.number();
    starter.answer = new Answer(request.number(), difference);
    out.send(starter.number, starter.answer);
  }

  private void answered(Neighbour partner, Answer answer, Outbox out) {
    if (partner.open != answer.number()) {
      return;
    }
    partner.open = 0;
    double[] difference = answer.values();
    for (int p = 0; p < difference.length; p++) {
      weights[p] += difference[p];
    }
    numAverages++;
    numStarted++;
    out.send(partner.number, new Settled(answer.number()));
    waitNoMore(partner.number, out);
  }

  private Neighbour neighbour(int number) {
    for (Neighbour neighbour : neighbours) {
      if (neighbour.number == number) {
        return neighbour;
      }
    }
    throw new IllegalArgumentException("node " + number + " is not a neighbor of node " + node);
  }

  /** What a node knows of one neighbour. */
  private static final class Neighbour {
    private final int number;
    // Whether we ask it, or it us.
    private final boolean partner;
    // Asked: the number it has not answered, or 0; since when, and when it was last asked.
    private long open;
    private long since;
    private long asked;
    // Asking: its latest number that was served, and the answer unless it is settled.
    private long decided;
    private @Nullable Answer answer;

    Neighbour(int number, boolean partner) {
      this.number = number;
      this.partner = partner;
    }
  }

  /**
   * How long a node waits, in nanoseconds.
   *
   * @param retry until it says again what got no answer
   * @param patience until it goes on without an answer, and asks a neighbour that was quiet for as
   *     long whether it is there; three times as long makes a neighbour count as gone
   */
  public record Patience(long retry, long patience) {
    private static final long RETRY = 200_000_000;
    private static final long MOST_PATIENCE = 2_000_000_000;

    public Patience {
      if (retry <= 0 || patience <= 0) {
        throw new IllegalArgumentException(
            "timeouts must be positive, got " + retry + " and " + patience + " ns");
      }
    }

    /** For nodes that wait for at most {@code maxWait} nanoseconds. */
    public static Patience within(long maxWait) {
      return new Patience(RETRY, Math.min(maxWait / 4, MOST_PATIENCE));
    }
  }

  /**
   * Who starts averages with whom: of two neighbours always the same one, the one with fewer
   * neighbours, or with the smaller number if they have equally many. So a node only ever waits for
   * one that is higher in this order, no circle of waiting nodes can arise, and nobody has to be
   * refused. On a bipartite graph that is numbered accordingly these are the active and passive
   * nodes of Lian et al. (2018); the order takes their place on every other graph. Leaves ask their
   * hub and not the hub its leaves, so that nearly every gradient goes with an average.
   *
   * @param topology an average goes both ways, so an edge in either direction makes two nodes
   *     neighbours
   * @param members the nodes that are there, ascending
   */
  public record PairOrder(Topology topology, List<Integer> members) {
    /** The order among all nodes of a graph. */
    public static PairOrder of(Topology topology) {
      return new PairOrder(topology, IntStream.range(0, topology.numNodes()).boxed().toList());
    }

    /** All that a node averages with, ascending. */
    public int[] neighbours(int node) {
      return IntStream.concat(
              IntStream.of(topology.senders(node)), IntStream.of(topology.receivers(node)))
          .filter(other -> Collections.binarySearch(members, other) >= 0)
          .sorted()
          .distinct()
          .toArray();
    }

    /** Whether a node asks this neighbour; else it is asked. */
    public boolean asks(int node, int neighbour) {
      int more = neighbours(neighbour).length - neighbours(node).length;
      return more != 0 ? more > 0 : neighbour > node;
    }
  }
}
