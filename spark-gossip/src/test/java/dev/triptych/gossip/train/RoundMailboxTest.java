package dev.triptych.gossip.train;

import static dev.triptych.gossip.train.Vectors.message;
import static dev.triptych.gossip.train.Vectors.values;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.triptych.gossip.algorithm.Message;
import dev.triptych.gossip.mixing.MixingRules;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.EpochRequest.Complaint;
import dev.triptych.gossip.rounds.Neighbourhood;
import dev.triptych.gossip.topology.Topologies;
import dev.triptych.gossip.topology.Topology;
import dev.triptych.gossip.train.NodeMessage.AreYouNear;
import dev.triptych.gossip.train.NodeMessage.OfRound;
import dev.triptych.gossip.train.NodeTransport.NeighbourTimeoutException;
import dev.triptych.spark.transport.Endpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.spark.SparkConf;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class RoundMailboxTest {
  private final List<NodeTransport> opened = new ArrayList<>();
  private final RoundMailbox mailbox = open(Duration.ofSeconds(20));

  @AfterEach
  void closeAll() {
    opened.forEach(NodeTransport::close);
  }

  /** Node 3 of a ring of 5 in round 7; its neighbours accept everything. */
  private RoundMailbox open(Duration maxWait) {
    NodeTransport transport =
        new NodeTransport(
            "gossip-1",
            maxWait,
            new ConcurrentHashMap<>(),
            handler -> Endpoint.open("test", 1, handler, new SparkConf(false), "127.0.0.1", 0));
    opened.add(transport);
    transport.host(2, (sender, message, accepted) -> accepted.run());
    transport.host(4, (sender, message, accepted) -> accepted.run());
    Topology ring = Topologies.ring(5);
    Epoch epoch = new Epoch(1, 7, List.of(0, 1, 2, 3, 4), List.of());
    MixingSequence mixing = MixingSequence.constant(MixingRules.defaultFor(ring).weights(ring));
    return new RoundMailbox(transport, 3, new Neighbourhood(epoch, mixing));
  }

  @Test
  void aWaitThatIsTooLongNamesNodeRoundAndNeighbours() {
    RoundMailbox impatient = open(Duration.ofMillis(20));
    impatient.take(2, new OfRound(7, message(new double[1])), () -> {});

    assertThatThrownBy(impatient::receive)
        .isInstanceOfSatisfying(
            NeighbourTimeoutException.class,
            e -> assertThat(e.complaint).isEqualTo(new Complaint(3, 7, List.of(4))));
  }

  @Test
  void theLastMessageWakesTheWaitingNode() throws Exception {
    CompletableFuture<Message[]> received = receiveElsewhere();
    mailbox.take(4, new OfRound(7, message(4)), () -> {});
    mailbox.take(2, new OfRound(7, message(2)), () -> {});

    assertThat(values(received.get(20, TimeUnit.SECONDS))).isDeepEqualTo(new double[][] {{2}, {4}});
  }

  @Test
  void aHaltWakesTheWaitingNode() throws Exception {
    CompletableFuture<Message[]> received = receiveElsewhere();
    mailbox.halt();

    assertThat(received.get(20, TimeUnit.SECONDS)).isNull();
  }

  @Test
  void aSenderThatIsTooFarAheadWaitsUntilTheNodeComesNear() throws Exception {
    List<Long> accepted = new ArrayList<>();
    for (long round = 7; round <= 11; round++) {
      long sent = round;
      mailbox.take(2, new AreYouNear(round), () -> accepted.add(sent));
    }
    assertThat(accepted).containsExactly(7L, 8L, 9L);

    mailbox.take(2, new OfRound(7, message(2)), () -> {});
    mailbox.take(4, new OfRound(7, message(4)), () -> {});
    mailbox.receive();

    assertThat(accepted).containsExactly(7L, 8L, 9L, 10L);
  }

  @Test
  void nobodyWaitsForANodeThatIsHalted() {
    List<Long> accepted = new ArrayList<>();
    mailbox.take(2, new AreYouNear(20), () -> accepted.add(20L));
    mailbox.halt();
    mailbox.take(2, new AreYouNear(30), () -> accepted.add(30L));

    assertThat(accepted).containsExactly(20L, 30L);
  }

  private CompletableFuture<Message[]> receiveElsewhere() {
    return CompletableFuture.supplyAsync(
        () -> {
          try {
            return mailbox.receive();
          } catch (InterruptedException e) {
            throw new IllegalStateException(e);
          }
        });
  }
}
