package dev.triptych.gossip.mixing;

import dev.triptych.gossip.topology.Connectivity;
import dev.triptych.gossip.topology.Topology;
import java.util.Locale;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/** Why weights do not do what an algorithm needs, each in one sentence; null where they do. */
public final class Obstacles {
  private Obstacles() {}

  /** Why information does not reach every node, or oscillates for ever. */
  public static @Nullable String disconnected(Topology topology, MixingSequence mixing) {
    Connectivity connectivity = Connectivity.of(mixing.sources());
    if (!connectivity.isStronglyConnected()) {
      int[] component = connectivity.component();
      int other = 0;
      while (component[other] == component[0]) {
        other++;
      }
      return ("%s has %d components (nodes 0 and %d are not connected): each reaches a separate"
              + " consensus; add an edge between them")
          .formatted(topology.name(), connectivity.numComponents(), other);
    }
    return connectivity.period() == 1
        ? null
        : ("%s with %s weights is periodic (every cycle's length is a multiple of %d), so"
                + " averaging oscillates forever: add a self-loop to at least one node")
            .formatted(topology.name(), mixing.rule(), connectivity.period());
  }

  /** Why averaging moves the mean. */
  public static @Nullable String biased(Topology topology, MixingSequence mixing) {
    for (int t = 0; t < mixing.period(); t++) {
      MixingMatrix round = mixing.at(t);
      if (!round.isDoublyStochastic()) {
        return topology.name() + " with " + round.rule() + " weights " + bias(round);
      }
    }
    return null;
  }

  private static String bias(MixingMatrix round) {
    double[] rows = round.rowSums();
    double[] columns = round.columnSums();
    OptionalInt row = MixingMatrix.firstNotOne(rows);
    OptionalInt column = MixingMatrix.firstNotOne(columns);
    if (row.isPresent() && column.isEmpty()) {
      return "is not doubly stochastic (columns add up to 1, rows do not): only push-sum reaches the"
          + " mean with such weights";
    } else if (row.isPresent()) {
      int i = row.getAsInt();
      return "is not doubly stochastic (row %d adds up to %s): node %d does not average"
          .formatted(i, rows[i], i);
    } else if (column.isPresent()) {
      int j = column.getAsInt();
      return ("is not doubly stochastic (column %d adds up to %s): node %d counts %s than others, so"
              + " no consensus on the mean")
          .formatted(j, columns[j], j, columns[j] > 1 ? "more" : "less");
    }
    return "has negative weights";
  }

  /** Why push-sum does not keep the sum: columns must add up to 1, rows need not. */
  public static @Nullable String losesMass(Topology topology, MixingSequence mixing) {
    for (int t = 0; t < mixing.period(); t++) {
      MixingMatrix round = mixing.at(t);
      double[] columns = round.columnSums();
      OptionalInt column = MixingMatrix.firstNotOne(columns);
      String weights = topology.name() + " with " + mixing.rule() + " weights";
      if (column.isPresent()) {
        return "%s does not preserve the sum (column %d adds up to %s): push-sum needs column-stochastic weights"
            .formatted(weights, column.getAsInt(), columns[column.getAsInt()]);
      } else if (round.hasNegativeWeight()) {
        return weights + " has negative weights";
      }
    }
    return null;
  }

  /** Why D² (Tang et al. 2018) may diverge: it needs a fixed symmetric W with λ_min &gt; −1/3. */
  public static @Nullable String unsafeForD2(MixingSequence mixing) {
    // A large W's eigenvalue is approached from above.
    double margin = mixing.numNodes() <= Spectrum.DENSE_LIMIT ? 1e-9 : 1e-5;
    return notAbove(-1.0 / 3 + margin, "-1/3", mixing);
  }

  /**
   * Why EXTRA (Shi et al. 2015) may diverge: it needs a fixed symmetric W with λ_min &gt; −1, and a
   * step size below (1 + λ_min)/L.
   */
  public static @Nullable String unsafeForExtra(MixingSequence mixing) {
    return notAbove(-1 + 1e-9, "-1", mixing);
  }

  private static @Nullable String notAbove(double bound, String inWords, MixingSequence mixing) {
    Double smallest = mixing.smallestEigenvalue();
    if (mixing.isTimeVarying()) {
      return "the weights change from round to round";
    } else if (smallest == null) {
      return "the weights are not symmetric: use symmetrized weights";
    }
    return smallest > bound
        ? null
        : String.format(
            Locale.ROOT,
            "the smallest eigenvalue of W is %.6f and must be above %s: use lazy weights",
            smallest,
            inWords);
  }
}
