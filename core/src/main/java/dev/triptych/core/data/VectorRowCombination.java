package dev.triptych.core.data;

import jdk.incubator.vector.DoubleVector;
import jdk.incubator.vector.VectorSpecies;
import org.jspecify.annotations.Nullable;

/**
 * The sums in vector registers, four of them at a time, then one, then number by number. The JIT
 * compiler's own vectors write each sum to memory after every row.
 */
final class VectorRowCombination implements RowCombination {
  /** The same as netlib's, because the JIT compiler makes its best code for a single species. */
  private static final VectorSpecies<Double> SPECIES = DoubleVector.SPECIES_MAX;

  private static final int LANES = SPECIES.length();
  private static final int FOUR = 4 * LANES;

  @Override
  public void add(
      int @Nullable [] indices,
      double @Nullable [] x,
      int from,
      int to,
      double[] matrix,
      int base,
      int stride,
      double[] into,
      int at,
      int width) {
    int p = 0;
    for (; p <= width - FOUR; p += FOUR) {
      four(indices, x, from, to, matrix, base + p, stride, into, at + p);
    }
    for (; p <= width - LANES; p += LANES) {
      one(indices, x, from, to, matrix, base + p, stride, into, at + p);
    }
    for (; p < width; p++) {
      double sum = into[at + p];
      for (int k = from; k < to; k++) {
        sum +=
            (x == null ? 1 : x[k])
                * matrix[base + p + (indices == null ? k - from : indices[k]) * stride];
      }
      into[at + p] = sum;
    }
  }

  private static void four(
      int @Nullable [] indices,
      double @Nullable [] x,
      int from,
      int to,
      double[] matrix,
      int base,
      int stride,
      double[] into,
      int at) {
    DoubleVector s0 = DoubleVector.fromArray(SPECIES, into, at);
    DoubleVector s1 = DoubleVector.fromArray(SPECIES, into, at + LANES);
    DoubleVector s2 = DoubleVector.fromArray(SPECIES, into, at + 2 * LANES);
    DoubleVector s3 = DoubleVector.fromArray(SPECIES, into, at + 3 * LANES);
    for (int k = from; k < to; k++) {
      DoubleVector factor = DoubleVector.broadcast(SPECIES, x == null ? 1 : x[k]);
      int r = base + (indices == null ? k - from : indices[k]) * stride;
      s0 = factor.fma(DoubleVector.fromArray(SPECIES, matrix, r), s0);
      s1 = factor.fma(DoubleVector.fromArray(SPECIES, matrix, r + LANES), s1);
      s2 = factor.fma(DoubleVector.fromArray(SPECIES, matrix, r + 2 * LANES), s2);
      s3 = factor.fma(DoubleVector.fromArray(SPECIES, matrix, r + 3 * LANES), s3);
    }
    s0.intoArray(into, at);
    s1.intoArray(into, at + LANES);
    s2.intoArray(into, at + 2 * LANES);
    s3.intoArray(into, at + 3 * LANES);
  }

  private static void one(
      int @Nullable [] indices,
      double @Nullable [] x,
      int from,
      int to,
      double[] matrix,
      int base,
      int stride,
      double[] into,
      int at) {
    DoubleVector sum = DoubleVector.fromArray(SPECIES, into, at);
    for (int k = from; k < to; k++) {
      sum =
          DoubleVector.fromArray(
                  SPECIES, matrix, base + (indices == null ? k - from : indices[k]) * stride)
              .fma(DoubleVector.broadcast(SPECIES, x == null ? 1 : x[k]), sum);
    }
    sum.intoArray(into, at);
  }
}
