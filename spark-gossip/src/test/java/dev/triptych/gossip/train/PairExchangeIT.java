package dev.triptych.gossip.train;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.awaitility.Awaitility.await;

import dev.triptych.gossip.pairing.PairingNode;
import dev.triptych.gossip.pairing.PairingNode.PairOrder;
import dev.triptych.gossip.pairing.PairingNode.Patience;
import dev.triptych.gossip.rounds.EpochRequest.Complaint;
import dev.triptych.gossip.topology.Topologies;
import dev.triptych.gossip.train.NodeTransport.NeighbourTimeoutException;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RequestHandler;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Two exchanges that take each other for other processes, over real sockets: nodes 0 and 1 here,
 * nodes 2 and 3 there, everybody a neighbour of everybody.
 */
@Timeout(60)
class PairExchangeIT {
  private static final Duration WAIT = Duration.ofSeconds(20);
  private static final String RUN = "pairs-it";
  private static final long SEED = 20261124;
  private static final int LENGTH = 1000;
  private static final PairOrder ORDER = PairOrder.of(Topologies.byName("complete", 4));

  private final List<AutoCloseable> opened = new ArrayList<>();
  private final Map<Integer, Address> directory = new ConcurrentHashMap<>();

  @AfterEach
  void closeAll() throws Exception {
    Collections.reverse(opened);
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  @Test
  @Tag("slow")
  void noAverageIsHalfDoneWhenConnectionsBreak() throws Exception {
    Task here = open(false, 0, 1);
    Task there = open(false, 2, 3);
    CuttingProxy proxy = new CuttingProxy(there.endpoint().address().port(), 6);
    opened.add(proxy);
    for (int node = 0; node < 4; node++) {
      directory.put(
          node, node < 2 ? here.endpoint().address() : new Address("127.0.0.1", proxy.port()));
    }
    here.transport.connect(directory);
    there.transport.connect(directory);

    List<CompletableFuture<Double>> nodes = new ArrayList<>();
    for (int node = 0; node < 4; node++) {
      nodes.add(play((node < 2 ? here : there).mailbox(node), node, 300));
    }
    double expected = 0;
    for (int node = 0; node < 4; node++) {
      expected += 1000 * node + nodes.get(node).get(40, TimeUnit.SECONDS);
    }

    double sum = expected;
    // A difference may be late; it comes.
    await()
        .atMost(20, TimeUnit.SECONDS)
        .untilAsserted(() -> assertThat(sum(here, there)).isCloseTo(sum, within(1e-6)));
    assertThat(proxy.numConnections()).as("cut and made again").isGreaterThan(6);
    assertThat(here.mailbox(0).locked(PairingNode::numStarted)).isGreaterThan(100);
  }

  @Test
  void aNewNodeGetsWeightsFromAnotherProcessAndAnswersThen() throws Exception {
    Task here = open(false, 0, 1);
    Task there = open(true, 2);
    for (int node = 0; node < 3; node++) {
      directory.put(node, (node < 2 ? here : there).endpoint().address());
    }
    here.transport.connect(directory);
    there.transport.connect(directory);

    here.mailbox(1).give(2);

    assertThat(there.mailbox(2).awaitWeights(1)).isTrue();
    assertThat(there.mailbox(2).weights()[0]).isEqualTo(1000);
  }

  @Test
  void whoDoesNotAnswerForTooLongIsNamed() throws Exception {
    NodeTransport transport =
        new NodeTransport(RUN, Duration.ofMillis(100), new ConcurrentHashMap<>(), this::endpoint);
    opened.add(transport);
    transport.host(3, (sender, message, accepted) -> accepted.run());
    PairMailbox node = mailbox(transport, 2, false);
    node.start();

    assertThatThrownBy(node::awaitAnswers)
        .isInstanceOfSatisfying(
            NeighbourTimeoutException.class,
            e -> assertThat(e.complaint).isEqualTo(new Complaint(2, 0, List.of(3))));
    node.halt();
    node.awaitAnswers();
  }

  /** Averages and moves weight 0 by whole numbers; the sum of the moves. */
  private static CompletableFuture<Double> play(PairMailbox mailbox, int node, int steps) {
    SplittableRandom random = new SplittableRandom(SEED + node);
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            double moved = 0;
            for (int step = 0; step < steps; step++) {
              mailbox.start();
              mailbox.awaitAverage();
              double change = random.nextInt(-8, 9);
              mailbox.locked(own -> own.weights()[0] += change);
              moved += change;
            }
            mailbox.awaitAnswers();
            return moved;
          } catch (InterruptedException e) {
            throw new IllegalStateException(e);
          }
        },
        task -> new Thread(task, "node-" + node).start());
  }

  private static double sum(Task here, Task there) {
    double sum = 0;
    double[] weights = new double[LENGTH];
    for (int node = 0; node < 4; node++) {
      (node < 2 ? here : there).mailbox(node).read(weights);
      sum += weights[0];
    }
    return sum;
  }

  /** Nodes whose weights are a thousand times their number, unless they are new. */
  private Task open(boolean joining, int... nodes) {
    NodeTransport transport =
        new NodeTransport(RUN, WAIT, new ConcurrentHashMap<>(), this::endpoint);
    opened.add(transport);
    Task task = new Task(transport, new TreeMap<>());
    for (int node : nodes) {
      task.nodes.put(node, mailbox(transport, node, joining));
    }
    return task;
  }

  private static PairMailbox mailbox(NodeTransport transport, int node, boolean joining) {
    double[] weights = new double[LENGTH];
    weights[0] = joining ? Double.NaN : 1000.0 * node;
    Patience patience = Patience.within(WAIT.toNanos());
    return new PairMailbox(
        transport,
        new PairingNode(node, ORDER, weights, joining, patience, SEED),
        new NodeTally(node));
  }

  /** Some nodes in what they take for a process of its own. */
  private record Task(NodeTransport transport, Map<Integer, PairMailbox> nodes) {
    Endpoint endpoint() {
      return transport.endpoint();
    }

    PairMailbox mailbox(int node) {
      return nodes.get(node);
    }
  }

  private Endpoint endpoint(RequestHandler handler) {
    return Endpoint.open("pairs test", 1, handler, new SparkConf(false), "127.0.0.1", 0);
  }
}
