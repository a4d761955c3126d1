package dev.triptych.core.kernel;

import static dev.triptych.core.kernel.FloatVectors.exact;
import static dev.triptych.core.kernel.FloatVectors.load;
import static dev.triptych.core.kernel.FloatVectors.splat;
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
      FloatVector term = load(table, row[e] * stride + f).mul(splat(x[e]));
      pairs = exact(sum).fma(term, pairs);
      sum = term.add(sum);
    }
    exact(sum).intoArray(sums, f);
    return exact(pairs).reduceLanes(VectorOperators.ADD);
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
    FloatVector pull = load(sums, f).mul(splat(slope));
    FloatVector one = splat(1f);
    FloatVector descent = splat(-stepSize);
    for (int e = from; e < to; e++) {
      int at = row[e] * stride + f;
      FloatVector v = load(table, at);
      FloatVector g = v.fma(splat(own * x[e]), pull).mul(splat(x[e]));
      FloatVector squares = g.fma(g, load(table, at + sums.length));
      squares.intoArray(table, at + sums.length);
      g.div(squares.sqrt().add(one)).fma(descent, v).intoArray(table, at);
    }
  }
}
