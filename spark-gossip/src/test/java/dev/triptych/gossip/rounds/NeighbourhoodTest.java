package dev.triptych.gossip.rounds;

import static org.assertj.core.api.Assertions.assertThat;

import dev.triptych.gossip.mixing.MixingRules;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.mixing.MixingSequences;
import dev.triptych.gossip.topology.Topologies;
import java.util.List;
import org.junit.jupiter.api.Test;

class NeighbourhoodTest {

  @Test
  void nodesOfAFixedGraphAlwaysHearTheSameNeighbours() {
    Neighbourhood ring =
        new Neighbourhood(
            Epoch.ofAll(5, 0),
            MixingSequence.constant(MixingRules.byName("metropolis").weights(Topologies.ring(5))));

    assertThat(ring.senders(0, 0)).containsExactly(1, 4);
    assertThat(ring.senders(0, 1_000_000_000_000L)).containsExactly(1, 4);
  }

  @Test
  void nodesOfATimeVaryingGraphHearOneAfterTheOther() {
    Neighbourhood onePeer =
        new Neighbourhood(Epoch.ofAll(8, 0), MixingSequences.byName("one-peer-exponential", 8));

    assertThat(onePeer.senders(6, 0)).containsExactly(7);
    assertThat(onePeer.senders(6, 1)).containsExactly(0);
    assertThat(onePeer.senders(6, 2)).containsExactly(2);
    assertThat(onePeer.senders(6, 3)).containsExactly(7);
    assertThat(onePeer.receivers(7, 3)).containsExactly(6);
  }

  @Test
  void beforeAnEpochBeginsNodesWithoutWeightsHearTheirDonor() {
    MixingSequence path =
        MixingSequence.constant(MixingRules.byName("metropolis").weights(Topologies.ring(4)));
    Epoch epoch =
        new Epoch(
            2, 7, List.of(0, 1, 2, 3), List.of(new Epoch.Handover(2, 1), new Epoch.Handover(2, 3)));
    Neighbourhood nodes = new Neighbourhood(epoch, path);

    assertThat(nodes.inbox(1).round()).isEqualTo(6);
    assertThat(nodes.senders(1, 6)).containsExactly(2);
    assertThat(nodes.senders(0, 6)).isEmpty();
    assertThat(nodes.receivers(2, 6)).containsExactly(1, 3);
    assertThat(nodes.senders(1, 7)).containsExactly(0, 2);
  }
}
