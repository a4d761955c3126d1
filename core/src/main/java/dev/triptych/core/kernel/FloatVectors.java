package dev.triptych.core.kernel;

import static jdk.incubator.vector.FloatVector.broadcast;
import static jdk.incubator.vector.FloatVector.fromArray;
import static jdk.incubator.vector.FloatVector.zero;

import jdk.incubator.vector.FloatVector;
import jdk.incubator.vector.VectorOperators;
import jdk.incubator.vector.VectorSpecies;

/** The vectorized loops of {@link FloatMatrix}; loaded only where the Vector API is. */
final class FloatVectors {
  /**
   * The species of every float32 loop. With two in one JVM, the JIT compiler allocates vectors on
   * the heap, which takes six times as long. Short rows could not fill a wider one.
   */
  static final VectorSpecies<Float> S =
      FloatVector.SPECIES_MAX.length() > FloatVector.SPECIES_256.length()
          ? FloatVector.SPECIES_256
          : FloatVector.SPECIES_MAX;

  private static final int LANES = S.length();

  private FloatVectors() {}

  static float dot(float[] matrix, int at, float[] vector) {
    FloatVector even = zero(S);
    FloatVector odd = zero(S);
    int p = 0;
    for (; p <= vector.length - 2 * LANES; p += 2 * LANES) {
      even = fromArray(S, matrix, at + p).fma(fromArray(S, vector, p), even);
      odd = fromArray(S, matrix, at + p + LANES).fma(fromArray(S, vector, p + LANES), odd);
    }
    float sum = even.add(odd).reduceLanes(VectorOperators.ADD);
    for (; p < vector.length; p++) {
      sum += matrix[at + p] * vector[p];
    }
    return sum;
  }

  /** Adds the terms of up to four rows, which are still in the cache after their dot products. */
  static void addGramProduct(
      float[] matrix, int[] rows, float[] weights, int k, int last, float[] vector, float[] into) {
    int a = rows[k] * vector.length;
    int b = rows[Math.min(k + 1, last)] * vector.length;
    int c = rows[Math.min(k + 2, last)] * vector.length;
    int d = rows[Math.min(k + 3, last)] * vector.length;
    FloatVector sa = zero(S);
    FloatVector sb = zero(S);
    FloatVector sc = zero(S);
    FloatVector sd = zero(S);
    for (int p = 0; p < vector.length; p += LANES) {
      FloatVector v = fromArray(S, vector, p);
      sa = fromArray(S, matrix, a + p).fma(v, sa);
      sb = fromArray(S, matrix, b + p).fma(v, sb);
      sc = fromArray(S, matrix, c + p).fma(v, sc);
      sd = fromArray(S, matrix, d + p).fma(v, sd);
    }
    FloatVector fa = broadcast(S, sa.reduceLanes(VectorOperators.ADD) * weights[k]);
    FloatVector fb =
        broadcast(S, sb.reduceLanes(VectorOperators.ADD) * (k + 1 <= last ? weights[k + 1] : 0));
    FloatVector fc =
        broadcast(S, sc.reduceLanes(VectorOperators.ADD) * (k + 2 <= last ? weights[k + 2] : 0));
    FloatVector fd =
        broadcast(S, sd.reduceLanes(VectorOperators.ADD) * (k + 3 <= last ? weights[k + 3] : 0));
    for (int p = 0; p < vector.length; p += LANES) {
      FloatVector sum = fromArray(S, matrix, a + p).fma(fa, fromArray(S, into, p));
      sum = fromArray(S, matrix, b + p).fma(fb, sum);
      sum = fromArray(S, matrix, c + p).fma(fc, sum);
      fromArray(S, matrix, d + p).fma(fd, sum).intoArray(into, p);
    }
  }

  /** Sets the sums, which are as long as a row of the matrix, keeping them in registers. */
  static void combine(int[] rows, double[] x, int from, int to, float[] matrix, float[] sums) {
    int p = 0;
    for (; p <= sums.length - 8 * LANES; p += 8 * LANES) {
      eight(rows, x, from, to, matrix, p, sums);
    }
    for (; p < sums.length; p += LANES) {
      one(rows, x, from, to, matrix, p, sums);
    }
  }

  private static void eight(
      int[] rows, double[] x, int from, int to, float[] matrix, int p, float[] sums) {
    FloatVector s0 = zero(S);
    FloatVector s1 = zero(S);
    FloatVector s2 = zero(S);
    FloatVector s3 = zero(S);
    FloatVector s4 = zero(S);
    FloatVector s5 = zero(S);
    FloatVector s6 = zero(S);
    FloatVector s7 = zero(S);
    for (int k = from; k < to; k++) {
      FloatVector factor = broadcast(S, (float) x[k]);
      int at = rows[k] * sums.length + p;
      s7 = factor.fma(fromArray(S, matrix, at + 7 * LANES), s7);
      s6 = factor.fma(fromArray(S, matrix, at + 6 * LANES), s6);
      s5 = factor.fma(fromArray(S, matrix, at + 5 * LANES), s5);
      s4 = factor.fma(fromArray(S, matrix, at + 4 * LANES), s4);
      s3 = factor.fma(fromArray(S, matrix, at + 3 * LANES), s3);
      s2 = factor.fma(fromArray(S, matrix, at + 2 * LANES), s2);
      s1 = factor.fma(fromArray(S, matrix, at + LANES), s1);
      s0 = factor.fma(fromArray(S, matrix, at), s0);
    }
    s0.intoArray(sums, p);
    s1.intoArray(sums, p + LANES);
    s2.intoArray(sums, p + 2 * LANES);
    s3.intoArray(sums, p + 3 * LANES);
    s4.intoArray(sums, p + 4 * LANES);
    s5.intoArray(sums, p + 5 * LANES);
    s6.intoArray(sums, p + 6 * LANES);
    s7.intoArray(sums, p + 7 * LANES);
  }

  private static void one(
      int[] rows, double[] x, int from, int to, float[] matrix, int p, float[] sums) {
    FloatVector s0 = zero(S);
    for (int k = from; k < to; k++) {
      FloatVector factor = broadcast(S, (float) x[k]);
      int at = rows[k] * sums.length + p;
      s0 = factor.fma(fromArray(S, matrix, at), s0);
    }
    s0.intoArray(sums, p);
  }
}
