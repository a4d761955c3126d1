package dev.triptych.gossip.exchange;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.gossip.mixing.MixingRules;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.rounds.Epoch;
import dev.triptych.gossip.rounds.MembershipEpochs;
import dev.triptych.gossip.rounds.MembershipEpochs.EpochSettings;
import dev.triptych.gossip.rounds.Neighbourhood;
import dev.triptych.gossip.topology.Topologies;
import dev.triptych.gossip.topology.Topology;
import dev.triptych.spark.transport.Address;
import dev.triptych.spark.transport.Desk;
import dev.triptych.spark.transport.DeskAddress;
import dev.triptych.spark.transport.Endpoint;
import dev.triptych.testing.SparkSessions;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Two tasks on different sides of a broken network, both of which reach the driver. */
@Tag("slow")
@Timeout(60)
class PartitionIT {
  private static final long SECOND = 1_000_000_000;
  private static final Duration PATIENCE = Duration.ofSeconds(1);

  @Test
  void theRunStopsAndSaysWhoCannotReachWhom() throws Exception {
    SparkSessions.localContext();
    Topology pair = Topologies.byName("complete", 2);
    MixingSequence mixing = MixingSequence.constant(MixingRules.defaultFor(pair).weights(pair));
    EpochSettings settings =
        new EpochSettings(mixing, false, 0, 100, 20 * SECOND, 10 * SECOND, SECOND / 2);
    try (Desk desk = Desk.open("partition-it");
        EpochControl control = new EpochControl(desk, settings)) {
      CompletableFuture<Epoch> zero = task(desk.address(), mixing, 0);
      CompletableFuture<Epoch> one = task(desk.address(), mixing, 1);

      assertThat(zero.get(30, TimeUnit.SECONDS)).as("no epoch follows").isNull();
      assertThat(one.get(30, TimeUnit.SECONDS)).as("no epoch follows").isNull();
      assertThat(control.read(MembershipEpochs::stopReason))
          .startsWith("network partition: nodes [")
          .endsWith("] although the driver reaches both");
    }
  }

  /** Runs a round in vain; what follows the first epoch. */
  private static CompletableFuture<Epoch> task(DeskAddress desk, MixingSequence mixing, int node) {
    return CompletableFuture.supplyAsync(
        () -> {
          AtomicLong sent = new AtomicLong(-1);
          try (Endpoint endpoint = Endpoint.open("task of node " + node);
              EpochClient client =
                  new EpochClient(
                      desk, endpoint, node, new int[] {node}, () -> new long[] {sent.get()});
              NodeTransport transport =
                  new NodeTransport(
                      "partition-it",
                      PATIENCE,
                      // Mailboxes of its own: the other task is in another process.
                      new ConcurrentHashMap<>(),
                      handler -> Endpoint.open("node " + node, 1, handler))) {
            RoundMailbox mailbox = new RoundMailbox(transport, node, Neighbourhood.of(mixing));
            client.arrive(new long[] {Epoch.NO_ROUND});
            Map<Integer, Address> members =
                new TreeMap<>(client.ready(transport.endpoint().address(), transport::close));
            // Nobody listens there.
            members.put(1 - node, new Address("127.0.0.1", 1));
            transport.connect(members);
            mailbox.send(0, Vectors.message(1));
            sent.set(0);
            try {
              mailbox.receive();
            } catch (NeighbourTimeoutException e) {
              client.complain(Objects.requireNonNull(e.complaint()));
            }
            return client.arrive(new long[] {0});
          } catch (InterruptedException e) {
            throw new IllegalStateException(e);
          }
        });
  }
}
