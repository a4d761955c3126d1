package dev.triptych.gossip.train;

import static dev.triptych.gossip.train.Vectors.message;
import static dev.triptych.gossip.train.Vectors.values;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.gossip.algorithm.DenseMessage;
import dev.triptych.gossip.algorithm.LossyMessages;
import dev.triptych.gossip.algorithm.Message;
import dev.triptych.gossip.mixing.MixingMatrix;
import dev.triptych.gossip.mixing.MixingRules;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.EpochRequest.Complaint;
import dev.triptych.gossip.rounds.Neighbourhood;
import dev.triptych.gossip.rounds.RoundInbox;
import dev.triptych.gossip.topology.Topologies;
import dev.triptych.gossip.topology.Topology;
import dev.triptych.gossip.train.NodeTransport.NeighbourTimeoutException;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.spark.transport.RequestHandler;
import dev.triptych.spark.transport.TransportException.RemoteFailureException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.spark.SparkConf;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Two exchanges that take each other for other processes, over real sockets: nodes 0 and 1 here,
 * nodes 2 and 3 there, on a ring.
 */
@Timeout(60)
class RoundExchangeIT {
  private static final Duration WAIT = Duration.ofSeconds(20);
  private static final String RUN = "gossip-it";

  private final List<AutoCloseable> opened = new ArrayList<>();

  @AfterEach
  void closeAll() throws Exception {
    for (AutoCloseable each : opened) {
      each.close();
    }
  }

  @Test
  void everyNodeHearsItsNeighboursInEveryRoundWhicheverProcessTheyAreIn() throws Exception {
    Task here = open(WAIT, 0, 1);
    Task there = open(WAIT, 2, 3);
    connect(here, there);
    long rounds = 200;

    List<CompletableFuture<List<double[][]>>> nodes = new ArrayList<>();
    for (int node = 0; node < 4; node++) {
      nodes.add(play(node < 2 ? here : there, node, rounds));
    }

    for (int node = 0; node < 4; node++) {
      int before = Math.min((node + 3) % 4, (node + 1) % 4);
      int after = Math.max((node + 3) % 4, (node + 1) % 4);
      List<double[][]> heard = nodes.get(node).get(40, TimeUnit.SECONDS);
      assertThat(heard).hasSize((int) rounds);
      for (int t = 0; t < rounds; t++) {
        assertThat(heard.get(t)).isDeepEqualTo(new double[][] {{before, t}, {after, t}});
      }
    }
    assertThat(there.endpoint().bytesSent()).isPositive();
  }

  @Test
  void sentBytesAreDegreeTimesMessageInMemoryOrNot() throws Exception {
    Task here = open(WAIT, 0, 1);
    Task there = open(WAIT, 2, 3);
    connect(here, there);

    assertThat(here.send(0, 0, message(new double[100]))).isEqualTo(2 * 800);
  }

  @Test
  void longVectorsArriveUnchangedInBothPrecisions() throws Exception {
    Task here = open(WAIT, 0, 1);
    Task there = open(WAIT, 2, 3);
    connect(here, there);
    double[] vector = new Random(7).doubles(300_001).toArray();
    List<Message> sent = List.of(DenseMessage.of(vector), LossyMessages.rounded(vector));

    for (int round = 0; round < 20; round++) {
      for (int node = 0; node < 4; node++) {
        Task exchange = node < 2 ? here : there;
        assertThat(exchange.send(node, round, sent.get(round % 2)))
            .isEqualTo(2L * 300_001 * (round % 2 == 0 ? 8 : 4));
      }
      for (int node = 0; node < 4; node++) {
        for (Message heard : (node < 2 ? here : there).receive(node)) {
          assertThat(Arrays.equals(heard.values(), sent.get(round % 2).values())).isTrue();
        }
      }
    }
  }

  @Test
  @Tag("slow")
  void aFastSenderWaitsForASlowOneItDoesNotHear() throws Exception {
    Topology path = Topology.of("there and not back", new int[][] {{1}, {}});
    for (int length : new int[] {1, 50_000}) {
      for (boolean apart : new boolean[] {false, true}) {
        MixingMatrix weights = MixingRules.byName("column-stochastic").weights(path);
        Task sender = open("directed", weights, apart ? new Integer[] {0} : new Integer[] {0, 1});
        Task receiver = apart ? open("directed", weights, 1) : sender;
        Map<Integer, Address> everybody =
            Map.of(0, sender.endpoint().address(), 1, receiver.endpoint().address());
        sender.connect(everybody);
        receiver.connect(everybody);
        AtomicLong sent = new AtomicLong();
        CompletableFuture<Void> fast =
            CompletableFuture.runAsync(
                () -> {
                  try {
                    for (long round = 0; round < 20; round++) {
                      sender.send(0, round, message(new double[length]));
                      sent.incrementAndGet();
                    }
                    sender.drain();
                  } catch (InterruptedException e) {
                    throw new IllegalStateException(e);
                  }
                });

        for (long round = 0; round < 20; round++) {
          // Those that are accepted, which this round is one of, and those under way.
          long accepted = round + RoundInbox.MAX_AHEAD + 1;
          long most = Math.min(20, accepted + RoundMailbox.ROUNDS_UNDER_WAY);
          Awaitility.await()
              .pollInterval(Duration.ofMillis(2))
              .during(Duration.ofMillis(10))
              .until(() -> sent.get() == most);
          assertThat(receiver.receive(1)).hasSize(1);
        }
        fast.get(20, TimeUnit.SECONDS);
        closeAll();
        opened.clear();
      }
    }
  }

  @Test
  void aNeighbourThatNeverSendsIsNamed() throws Exception {
    Task here = open(Duration.ofMillis(100), 0, 1);
    Task there = open(WAIT, 2, 3);
    connect(here, there);
    here.send(1, 0, message(new double[1]));

    assertThatThrownBy(() -> here.receive(0))
        .isInstanceOfSatisfying(
            NeighbourTimeoutException.class,
            e -> assertThat(e.complaint).isEqualTo(new Complaint(0, 0, List.of(3))));
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aNeighbourThatIsGoneDoesNotKeepANodeFromFinishing(boolean portIsReused) throws Exception {
    Task here = open(Duration.ofHours(1), 0, 1);
    Task there = open(WAIT, 2, 3);
    connect(here, there);
    there.transport.close();
    if (portIsReused) {
      RequestHandler stranger = (request, reply) -> reply.failure("this is another service");
      int port = there.endpoint().address().port();
      opened.add(Endpoint.open("stranger", 1, stranger, new SparkConf(false), "127.0.0.1", port));
    }

    here.send(0, 0, message(7));

    assertThatCode(here::drain).doesNotThrowAnyException();
    // The neighbor that is left still completes its round.
    here.nodes.get(1).take(2, new NodeMessage.OfRound(0, message(2)), () -> {});
    assertThat(values(here.receive(1))).isDeepEqualTo(new double[][] {{7}, {2}});
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 50_000})
  void aRefusalByANodeOfTheSameRunFailsTheSender(int length) throws Exception {
    Task here = open(WAIT, 0, 1);
    Task there = open(WAIT, 2);
    there.transport.host(
        3,
        (sender, message, accepted) -> {
          throw new IllegalArgumentException("not a neighbor");
        });
    connect(here, there);

    here.send(0, 0, message(new double[length]));

    assertThatThrownBy(here::drain)
        .isInstanceOf(RemoteFailureException.class)
        .hasMessage("run gossip-it: message refused: not a neighbor");
  }

  @Test
  void messagesOfAnotherRunAreRefused() throws Exception {
    Task here = open(WAIT, 0, 1);
    Endpoint stranger = endpoint((request, reply) -> {});
    ByteBuffer message =
        NodeMessage.CODEC.encode(
            new NodeMessage.Envelope("gossip-other", 3, 0, new NodeMessage.OfRound(0, message(0))));

    assertThatThrownBy(
            () ->
                stranger
                    .call(here.endpoint().address(), "a request", message, WAIT)
                    .get(20, TimeUnit.SECONDS))
        .cause()
        .isInstanceOf(RemoteFailureException.class)
        .hasMessageContaining("this endpoint serves run gossip-it")
        .hasMessageContaining("the message is for run gossip-other and node 0");
  }

  @Test
  @Tag("slow")
  void aMessageWhoseReplyIsLostIsSentAgainAndCountsOnce() throws Exception {
    Task here = open(WAIT, 0, 1);
    Task there = open(WAIT, 2, 3);
    CuttingProxy proxy = new CuttingProxy(there.endpoint().address().port());
    opened.add(proxy);
    Map<Integer, Address> everybody = new HashMap<>();
    for (int node = 0; node < 4; node++) {
      everybody.put(
          node, node < 2 ? here.endpoint().address() : new Address("127.0.0.1", proxy.port()));
    }
    here.connect(everybody);
    there.connect(everybody);

    here.send(0, 0, message(7));
    here.drain();
    there.send(2, 0, message(2));

    assertThat(proxy.numConnections()).isEqualTo(2);
    assertThat(values(there.receive(3))).isDeepEqualTo(new double[][] {{7}, {2}});
  }

  /** Sends (node, round) in every round, from a thread of its own. */
  private static CompletableFuture<List<double[][]>> play(Task exchange, int node, long rounds) {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            List<double[][]> heard = new ArrayList<>();
            for (long round = 0; round < rounds; round++) {
              exchange.send(node, round, message(node, round));
              Message[] messages = exchange.receive(node);
              if (messages == null) {
                break;
              }
              heard.add(values(messages));
            }
            return heard;
          } catch (InterruptedException e) {
            throw new IllegalStateException(e);
          }
        },
        task -> new Thread(task, "node-" + node).start());
  }

  private static void connect(Task here, Task there) {
    Map<Integer, Address> everybody = new HashMap<>();
    for (int node = 0; node < 4; node++) {
      everybody.put(node, (node < 2 ? here : there).endpoint().address());
    }
    here.connect(everybody);
    there.connect(everybody);
  }

  private Task open(String run, MixingMatrix weights, Integer... nodes) {
    return open(run, weights, WAIT, nodes);
  }

  private Task open(Duration maxWait, Integer... nodes) {
    Topology ring = Topologies.ring(4);
    return open(RUN, MixingRules.defaultFor(ring).weights(ring), maxWait, nodes);
  }

  private Task open(String run, MixingMatrix weights, Duration maxWait, Integer... nodes) {
    Task exchange =
        new Task(
            new NodeTransport(run, maxWait, new ConcurrentHashMap<>(), this::endpoint),
            new TreeMap<>());
    Neighbourhood neighbourhood =
        new Neighbourhood(Epoch.ofAll(weights.numNodes(), 0), MixingSequence.constant(weights));
    for (int node : nodes) {
      exchange.nodes.put(node, new RoundMailbox(exchange.transport, node, neighbourhood));
    }
    opened.add(exchange.transport);
    return exchange;
  }

  private Endpoint endpoint(RequestHandler handler) {
    Endpoint endpoint =
        Endpoint.open("exchange test", 1, handler, new SparkConf(false), "127.0.0.1", 0);
    opened.add(endpoint);
    return endpoint;
  }

  /** Some nodes in what they take for a process of its own. */
  private record Task(NodeTransport transport, Map<Integer, RoundMailbox> nodes) {
    Endpoint endpoint() {
      return transport.endpoint();
    }

    void connect(Map<Integer, Address> everybody) {
      transport.connect(everybody);
    }

    long send(int node, long round, Message message) {
      return nodes.get(node).send(round, message);
    }

    Message[] receive(int node) throws InterruptedException {
      return nodes.get(node).receive();
    }

    void drain() throws InterruptedException {
      for (RoundMailbox node : nodes.values()) {
        node.arrived();
      }
    }
  }
}
