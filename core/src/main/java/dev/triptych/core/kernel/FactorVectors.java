package dev.triptych.core.kernel;

import static jdk.incubator.vector.FloatVector.broadcast;
import static jdk.incubator.vector.FloatVector.fromArray;
import static jdk.incubator.vector.FloatVector.zero;

import jdk.incubator.vector.FloatVector;
import jdk.incubator.vector.VectorOperators;
import jdk.incubator.vector.VectorSpecies;

/**
 * The vectorized loops of {@link FactorTable}, each over one vector of factors from f on; loaded
 * only where the Vector API is.
 */
final class FactorVectors {
  private static final VectorSpecies<Float> S = FloatVectors.S;

  static final int LANES = S.length();

  private FactorVectors() {}

  /** Returns the pairwise terms of the score, and sets the row's sums. */
  static float pairs(
      float[] table, int stride, int f, int[] row, float[] x, int from, int to, float[] sums) {
    FloatVector sum = zero(S);
    FloatVector pairs = zero(S);
    for (int e = from; e < to; e++) {
      FloatVector term = fromArray(S, table, row[e] * stride + f).mul(broadcast(S, x[e]));
      pairs = sum.fma(term, pairs);
      sum = sum.add(term);
    }
    sum.intoArray(sums, f);
    return pairs.reduceLanes(VectorOperators.ADD);
  }

  /** The gradient of v_j is x_j (slope · sums + own · x_j v_j). */
  static void step(
      float[] table,
      int stride,
      int f,
      int[] row,
      float[] x,
      int from,
      int to,
      float[] sums,
      float slope,
      float own,
      float stepSize) {
    FloatVector pull = fromArray(S, sums, f).mul(broadcast(S, slope));
    FloatVector one = broadcast(S, 1f);
    FloatVector descent = broadcast(S, -stepSize);
    for (int e = from; e < to; e++) {
      int at = row[e] * stride + f;
      FloatVector v = fromArray(S, table, at);
      FloatVector g = v.fma(broadcast(S, own * x[e]), pull).mul(broadcast(S, x[e]));
      FloatVector squares = g.fma(g, fromArray(S, table, at + sums.length));
      squares.intoArray(table, at + sums.length);
      g.div(squares.sqrt().add(one)).fma(descent, v).intoArray(table, at);
    }
  }
}
