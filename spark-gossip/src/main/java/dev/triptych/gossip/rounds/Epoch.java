package dev.triptych.gossip.rounds;

import dev.triptych.gossip.mixing.MixingSequence;
import dev.triptych.gossip.topology.Topology;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;

/**
 * A stretch of rounds with the same members. Immutable and thread-safe.
 *
 * @param number 1 for the first
 * @param firstRound its first round
 * @param members nodes that take part, ascending
 * @param handovers one for each member that has no weights of its own; empty when nobody has
 *     weights, then all start as the run did
 */
public record Epoch(int number, long firstRound, List<Integer> members, List<Handover> handovers) {
  /** The round of a node that has no weights yet. */
  public static final long NO_ROUND = -1;

  /** Before the first round a member gives its weights to one that has none. */
  public record Handover(int donor, int node) {}

  public Epoch {
    if (number < 1 || firstRound < 0 || members.isEmpty()) {
      throw new IllegalArgumentException(
          "epoch " + number + " from round " + firstRound + " of nodes " + members);
    }
    members = List.copyOf(members);
    handovers = List.copyOf(handovers);
  }

  /** Returns the first epoch of a run in which all nodes take part. */
  public static Epoch ofAll(int numNodes, long firstRound) {
    return new Epoch(1, firstRound, IntStream.range(0, numNodes).boxed().toList(), List.of());
  }

  /**
   * The nearest of {@code candidates}, whichever way the edges point, whose weights a node takes;
   * among equally near ones the one that has done most rounds, then the first.
   *
   * @param rounds by node
   * @throws IllegalStateException if there are no candidates
   */
  public static int donor(MixingSequence mixing, int node, Set<Integer> candidates, long[] rounds) {
    if (candidates.isEmpty()) {
      throw new StatesLostException();
    }
    Topology union = mixing.union("all rounds");
    Set<Integer> near = new TreeSet<>(Set.of(node));
    while (true) {
      Optional<Integer> best =
          near.stream()
              .filter(candidates::contains)
              .max(
                  Comparator.comparingLong((Integer other) -> rounds[other])
                      .thenComparing(Comparator.reverseOrder()));
      if (best.isPresent()) {
        return best.get();
      }
      int before = near.size();
      for (int known : List.copyOf(near)) {
        IntStream.of(union.senders(known)).forEach(near::add);
        IntStream.of(union.receivers(known)).forEach(near::add);
      }
      if (near.size() == before) {
        near.addAll(candidates); // none can be reached
      }
    }
  }

  /** Returns the member whose weights a node takes before the first round, if there is one. */
  public int[] donorsOf(int node) {
    return handovers.stream().filter(each -> each.node == node).mapToInt(Handover::donor).toArray();
  }

  /** Returns the members that take a node's weights before the first round, ascending. */
  public int[] recipientsOf(int node) {
    return handovers.stream().filter(each -> each.donor == node).mapToInt(Handover::node).toArray();
  }

  /** No node's state has survived, so training can only start again. */
  public static final class StatesLostException extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    public StatesLostException() {
      super("all nodes are lost, and their weights with them");
    }
  }
}
