package dev.triptych.gossip.mixing;

import dev.triptych.gossip.topology.Topology;
import java.util.Arrays;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

/**
 * The averaging weights of a run that goes on without some of its nodes. What a node gave to the
 * missing ones it keeps for itself, so that what held of the rounds holds of what is left of them:
 *
 * <ul>
 *   <li>symmetric, w'_ii = w_ii + Σ_missing w_ij: symmetric again, and its smallest eigenvalue is
 *       not smaller (the eigenvalues of a principal submatrix interlace, and the diagonal grows),
 *       so that D² stays safe where it was;
 *   <li>only column-stochastic, w'_jj = w_jj + Σ_missing w_ij: column-stochastic again, as push-sum
 *       needs it;
 *   <li>doubly stochastic on a directed graph: neither would be, so the round's remaining graph is
 *       taken in both directions and gets Metropolis weights;
 *   <li>the mean of all: the mean of those that are left, which Metropolis weights are too.
 * </ul>
 *
 * <p>Missing nodes keep their value: their rows are those of the identity.
 */
final class SurvivingMixing {
  private SurvivingMixing() {}

  /**
   * @param mixing of all nodes
   * @param members whether a node is still there, by node
   */
  static MixingSequence of(MixingSequence mixing, boolean[] members) {
    if (IntStream.range(0, members.length).allMatch(i -> members[i])) {
      return mixing;
    }
    Map<MixingMatrix, MixingMatrix> known = new IdentityHashMap<>();
    List<MixingMatrix> rounds =
        IntStream.range(0, mixing.period())
            .mapToObj(t -> known.computeIfAbsent(mixing.at(t), all -> round(all, members)))
            .toList();
    return MixingSequence.periodic(rounds);
  }

  private static MixingMatrix round(MixingMatrix all, boolean[] members) {
    if (isMean(all) || (!all.isSymmetric() && all.isDoublyStochastic())) {
      return MixingRules.metropolis(graph(all, members)).build(all.rule());
    }
    boolean byColumn =
        MixingMatrix.firstNotOne(all.rowSums()).isPresent()
            && MixingMatrix.firstNotOne(all.columnSums()).isEmpty();
    RoundWeights left = new RoundWeights(members.length);
    for (int i = 0; i < members.length; i++) {
      for (int j : all.sources(i)) {
        int keeper = byColumn ? j : i;
        if (members[i] && members[j]) {
          left.hear(i, j, all.weight(i, j));
        } else if (members[keeper]) {
          left.hear(keeper, keeper, all.weight(i, j));
        }
      }
      if (!members[i]) {
        left.hear(i, i, 1);
      }
    }
    return left.build(all.rule());
  }

  private static boolean isMean(MixingMatrix all) {
    int n = all.numNodes();
    return IntStream.range(0, n)
        .allMatch(
            i ->
                all.weights(i).length == n
                    && Arrays.stream(all.weights(i))
                        .allMatch(w -> Math.abs(w * n - 1) <= MixingMatrix.SUM_TOLERANCE));
  }

  /** The members that hear each other, in whichever direction. */
  private static Topology graph(MixingMatrix all, boolean[] members) {
    int[][] heard = new int[members.length][];
    Arrays.setAll(
        heard,
        i ->
            Arrays.stream(all.sources(i))
                .filter(j -> j != i && members[i] && members[j])
                .toArray());
    return Topology.undirected(all.rule(), heard);
  }
}
