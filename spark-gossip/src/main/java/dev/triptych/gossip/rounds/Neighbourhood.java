package dev.triptych.gossip.rounds;

import dev.triptych.gossip.mixing.MixingMatrix;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.topology.Topology;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;

/**
 * Who hears whom in which round: node i hears j in round t when w_ij(t) ≠ 0 and j ≠ i. In the round
 * before an epoch's first one, nodes without weights hear their donor. Immutable and thread-safe.
 */
public final class Neighbourhood {
  private final Topology[] rounds;
  private final Topology ever;
  private final List<Epoch.Handover> handovers;
  private final long firstRound;

  private Neighbourhood(MixingSequence mixing, List<Epoch.Handover> handovers, long firstRound) {
    this.rounds = new Topology[mixing.period()];
    Map<MixingMatrix, Topology> known = new IdentityHashMap<>();
    for (int t = 0; t < rounds.length; t++) {
      rounds[t] =
          known.computeIfAbsent(
              mixing.at(t), weights -> MixingSequence.constant(weights).union("some round"));
    }
    this.ever = rounds.length == 1 ? rounds[0] : mixing.union("all rounds");
    this.handovers = handovers;
    this.firstRound = firstRound;
  }

  /** Of all nodes, whose rounds begin with 0. */
  public static Neighbourhood of(MixingSequence mixing) {
    return new Neighbourhood(mixing, List.of(), 0);
  }

  /**
   * Of an epoch's members.
   *
   * @param mixing of all nodes
   */
  public static Neighbourhood of(Epoch epoch, MixingSequence mixing) {
    return new Neighbourhood(mixing.among(epoch.members()), epoch.handovers(), epoch.firstRound());
  }

  /** The inbox of a node for all that it will hear. */
  public RoundInbox inbox(int node) {
    return new RoundInbox(
        round -> senders(node, round), handovers.isEmpty() ? firstRound : firstRound - 1);
  }

  /** The nodes that {@code node} hears in a round, ascending, without itself; do not change. */
  public int[] senders(int node, long round) {
    if (round < firstRound) {
      return handovers.stream()
          .filter(handover -> handover.node() == node)
          .mapToInt(Epoch.Handover::donor)
          .toArray();
    }
    return at(round).senders(node);
  }

  /** The nodes that hear {@code node} in a round, ascending, without itself; do not change. */
  public int[] receivers(int node, long round) {
    return round < firstRound
        ? handovers.stream()
            .filter(handover -> handover.donor() == node)
            .mapToInt(Epoch.Handover::node)
            .toArray()
        : at(round).receivers(node);
  }

  /** The nodes that hear {@code node} in some round, ascending; do not change. */
  public int[] everReceivers(int node) {
    return ever.receivers(node);
  }

  /**
   * Whether two nodes hear each other in the same rounds, so that neither can be more than one
   * message ahead of the other.
   */
  public boolean isMutual(int node, int other) {
    for (Topology round : rounds) {
      if (Arrays.binarySearch(round.senders(node), other) < 0
          != Arrays.binarySearch(round.receivers(node), other) < 0) {
        return false;
      }
    }
    return true;
  }

  private Topology at(long round) {
    return rounds[(int) (round % rounds.length)];
  }
}
