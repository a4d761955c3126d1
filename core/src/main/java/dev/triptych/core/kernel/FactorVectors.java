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
 * only where the Vector API is. The first vector's loops also do the linear weights, whose cache
 * misses then overlap with the factors'.
 */
final class FactorVectors {
  private static final VectorSpecies<Float> S = FloatVectors.S;

  static final int LANES = S.length();

  private FactorVectors() {}

  /** Returns these weights' terms of the score, and sets the row's sums. */
  static float score(FactorTable table, int f, int[] row, float[] x, int from, int to) {
    FloatVector sum = zero(S);
    FloatVector pairs = zero(S);
    float linear = 0;
    for (int e = from; e < to; e++) {
      FloatVector term = load(table.factors, table.entry(row[e]) + f).mul(splat(x[e]));
      pairs = exact(sum).fma(term, pairs);
      sum = term.add(sum);
      if (f == 0) {
        linear += table.linear[2 * row[e]] * x[e];
      }
    }
    exact(sum).intoArray(table.rowSums, f);
    return linear + exact(pairs).reduceLanes(VectorOperators.ADD);
  }

  /** The gradient of v_j is x_j (slope · sums + own · x_j v_j). */
  static void step(
      FactorTable table,
      int f,
      int[] row,
      float[] x,
      int from,
      int to,
      float slope,
      float linearDecay,
      float own,
      float stepSize) {
    float[] factors = table.factors;
    FloatVector pull = load(table.rowSums, f).mul(splat(slope));
    FloatVector one = splat(1f);
    FloatVector descent = splat(-stepSize);
    for (int e = from; e < to; e++) {
      int at = table.entry(row[e]) + f;
      FloatVector v = load(factors, at);
      FloatVector g = v.fma(splat(own * x[e]), pull).mul(splat(x[e]));
      FloatVector squares = g.fma(g, load(factors, at + table.padded));
      squares.intoArray(factors, at + table.padded);
      g.div(squares.sqrt().add(one)).fma(descent, v).intoArray(factors, at);
      if (f == 0) {
        table.stepLinear(row[e], x[e], slope, linearDecay, stepSize);
      }
    }
  }
}
