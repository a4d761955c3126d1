package dev.triptych.gossip.rounds;

import dev.triptych.gossip.mixing.MixingMatrix;
import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.topology.Topology;
import java.util.Arrays;
import java.util.IdentityHashMap;

/**
 * Who hears whom in which round: node i hears j in round t when w_ij(t) ≠ 0 and j ≠ i. In the round
 * before an epoch's first one, nodes without weights hear their donor. Immutable and thread-safe.
 */
public final class Neighbourhood {
  private final Epoch epoch;
  private final Topology[] rounds;

  /** Creates that of an epoch's members, from the weights of all nodes. */
  public Neighbourhood(Epoch epoch, MixingSequence ofAll) {
    MixingSequence mixing = ofAll.among(epoch.members());
    this.epoch = epoch;
    this.rounds = new Topology[mixing.period()];
    IdentityHashMap<MixingMatrix, Topology> known = new IdentityHashMap<>();
    for (int t = 0; t < rounds.length; t++) {
      rounds[t] =
          known.computeIfAbsent(
              mixing.at(t), weights -> MixingSequence.constant(weights).union("some round"));
    }
  }

  /** The inbox of a node for all that it will hear. */
  public RoundInbox inbox(int node) {
    long first = epoch.firstRound() - (epoch.handovers().isEmpty() ? 0 : 1);
    return new RoundInbox(round -> senders(node, round), first);
  }

  /** The nodes that {@code node} hears in a round, ascending, without itself; do not change. */
  int[] senders(int node, long round) {
    return round < epoch.firstRound() ? epoch.donorsOf(node) : at(round).senders(node);
  }

  /** The nodes that hear {@code node} in a round, ascending, without itself; do not change. */
  public int[] receivers(int node, long round) {
    return round < epoch.firstRound() ? epoch.recipientsOf(node) : at(round).receivers(node);
  }

  /**
   * Whether two nodes hear each other in the same rounds, so that neither can be more than one
   * message ahead of the other.
   */
  public boolean isMutual(int node, int other) {
    for (Topology round : rounds) {
      boolean hears = Arrays.binarySearch(round.senders(node), other) >= 0;
      boolean isHeard = Arrays.binarySearch(round.receivers(node), other) >= 0;
      if (hears != isHeard) {
        return false;
      }
    }
    return true;
  }

  private Topology at(long round) {
    return rounds[(int) (round % rounds.length)];
  }
}
