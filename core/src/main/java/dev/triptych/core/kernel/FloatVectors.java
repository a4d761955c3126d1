package dev.triptych.core.kernel;

import static jdk.incubator.vector.FloatVector.broadcast;
import static jdk.incubator.vector.FloatVector.fromArray;
import static jdk.incubator.vector.FloatVector.zero;
import static jdk.incubator.vector.VectorOperators.FMA;

import jdk.incubator.vector.FloatVector;
import jdk.incubator.vector.VectorOperators;
import jdk.incubator.vector.VectorSpecies;

/**
 * The vectorized loops of {@link FloatMatrix}, and the vectors of all float32 loops; loaded only
 * where the Vector API is.
 *
 * <p>Call methods only on a vector whose class the JIT compiler knows: the result of an operation,
 * {@link #load}, {@link #splat} or {@link #exact}. Otherwise it relies on type profiles that both
 * species share, and allocates vectors on the heap, which takes many times as long.
 */
final class FloatVectors {
  /**
   * The species of all float32 loops but {@link #combine} and {@link #multiply}. Short rows could
   * not fill a wider one.
   */
  static final VectorSpecies<Float> S =
      FloatVector.SPECIES_MAX.length() > FloatVector.SPECIES_256.length()
          ? FloatVector.SPECIES_256
          : FloatVector.SPECIES_MAX;

  private static final int LANES = S.length();

  private static final VectorSpecies<Float> WIDE = FloatVector.SPECIES_MAX;

  private static final Class<? extends FloatVector> WIDE_TYPE =
      WIDE.vectorType().asSubclass(FloatVector.class);
  private static final int WIDE_LANES = WIDE.length();

  private static final Class<? extends FloatVector> TYPE =
      S.vectorType().asSubclass(FloatVector.class);

  private FloatVectors() {}

  static FloatVector exact(FloatVector vector) {
    return TYPE.cast(vector);
  }

  static FloatVector load(float[] values, int at) {
    return exact(fromArray(S, values, at));
  }

  static FloatVector splat(float value) {
    return exact(broadcast(S, value));
  }

  static float dot(float[] matrix, int at, float[] vector) {
    FloatVector even = zero(S);
    FloatVector odd = zero(S);
    int p = 0;
    for (; p <= vector.length - 2 * LANES; p += 2 * LANES) {
      even = load(matrix, at + p).fma(load(vector, p), even);
      odd = load(matrix, at + p + LANES).fma(load(vector, p + LANES), odd);
    }
    float sum = exact(even).add(odd).reduceLanes(VectorOperators.ADD);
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
      FloatVector v = load(vector, p);
      sa = load(matrix, a + p).fma(v, sa);
      sb = load(matrix, b + p).fma(v, sb);
      sc = load(matrix, c + p).fma(v, sc);
      sd = load(matrix, d + p).fma(v, sd);
    }
    FloatVector fa = splat(exact(sa).reduceLanes(VectorOperators.ADD) * weights[k]);
    FloatVector fb =
        splat(exact(sb).reduceLanes(VectorOperators.ADD) * (k + 1 <= last ? weights[k + 1] : 0));
    FloatVector fc =
        splat(exact(sc).reduceLanes(VectorOperators.ADD) * (k + 2 <= last ? weights[k + 2] : 0));
    FloatVector fd =
        splat(exact(sd).reduceLanes(VectorOperators.ADD) * (k + 3 <= last ? weights[k + 3] : 0));
    for (int p = 0; p < vector.length; p += LANES) {
      FloatVector sum = load(matrix, a + p).fma(fa, load(into, p));
      sum = load(matrix, b + p).fma(fb, sum);
      sum = load(matrix, c + p).fma(fc, sum);
      load(matrix, d + p).fma(fd, sum).intoArray(into, p);
    }
  }

  /** Adds to the sums from {@code at} on, which are as long as a row, keeping them in registers. */
  static void combine(
      int[] rows, double[] x, int from, int to, float[] matrix, int stride, float[] sums, int at) {
    int p = 0;
    for (; p <= stride - 8 * WIDE_LANES; p += 8 * WIDE_LANES) {
      eight(rows, x, from, to, matrix, stride, p, sums, at + p);
    }
    for (; p <= stride - 4 * WIDE_LANES; p += 4 * WIDE_LANES) {
      four(rows, x, from, to, matrix, stride, p, sums, at + p);
    }
    for (; p < stride; p += WIDE_LANES) {
      one(rows, x, from, to, matrix, stride, p, sums, at + p);
    }
  }

  private static FloatVector wide(FloatVector wide) {
    return WIDE_TYPE.cast(wide);
  }

  private static void eight(
      int[] rows,
      double[] x,
      int from,
      int to,
      float[] matrix,
      int stride,
      int p,
      float[] sums,
      int first) {
    FloatVector s0 = fromArray(WIDE, sums, first);
    FloatVector s1 = fromArray(WIDE, sums, first + WIDE_LANES);
    FloatVector s2 = fromArray(WIDE, sums, first + 2 * WIDE_LANES);
    FloatVector s3 = fromArray(WIDE, sums, first + 3 * WIDE_LANES);
    FloatVector s4 = fromArray(WIDE, sums, first + 4 * WIDE_LANES);
    FloatVector s5 = fromArray(WIDE, sums, first + 5 * WIDE_LANES);
    FloatVector s6 = fromArray(WIDE, sums, first + 6 * WIDE_LANES);
    FloatVector s7 = fromArray(WIDE, sums, first + 7 * WIDE_LANES);
    for (int k = from; k < to; k++) {
      FloatVector factor = wide(broadcast(WIDE, (float) x[k]));
      int at = rows[k] * stride + p;
      s7 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 7 * WIDE_LANES), s7);
      s6 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 6 * WIDE_LANES), s6);
      s5 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 5 * WIDE_LANES), s5);
      s4 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 4 * WIDE_LANES), s4);
      s3 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 3 * WIDE_LANES), s3);
      s2 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 2 * WIDE_LANES), s2);
      s1 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + WIDE_LANES), s1);
      s0 = factor.lanewise(FMA, fromArray(WIDE, matrix, at), s0);
    }
    wide(s0).intoArray(sums, first);
    wide(s1).intoArray(sums, first + WIDE_LANES);
    wide(s2).intoArray(sums, first + 2 * WIDE_LANES);
    wide(s3).intoArray(sums, first + 3 * WIDE_LANES);
    wide(s4).intoArray(sums, first + 4 * WIDE_LANES);
    wide(s5).intoArray(sums, first + 5 * WIDE_LANES);
    wide(s6).intoArray(sums, first + 6 * WIDE_LANES);
    wide(s7).intoArray(sums, first + 7 * WIDE_LANES);
  }

  private static void four(
      int[] rows,
      double[] x,
      int from,
      int to,
      float[] matrix,
      int stride,
      int p,
      float[] sums,
      int first) {
    FloatVector s0 = fromArray(WIDE, sums, first);
    FloatVector s1 = fromArray(WIDE, sums, first + WIDE_LANES);
    FloatVector s2 = fromArray(WIDE, sums, first + 2 * WIDE_LANES);
    FloatVector s3 = fromArray(WIDE, sums, first + 3 * WIDE_LANES);
    for (int k = from; k < to; k++) {
      FloatVector factor = wide(broadcast(WIDE, (float) x[k]));
      int at = rows[k] * stride + p;
      s3 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 3 * WIDE_LANES), s3);
      s2 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 2 * WIDE_LANES), s2);
      s1 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + WIDE_LANES), s1);
      s0 = factor.lanewise(FMA, fromArray(WIDE, matrix, at), s0);
    }
    wide(s0).intoArray(sums, first);
    wide(s1).intoArray(sums, first + WIDE_LANES);
    wide(s2).intoArray(sums, first + 2 * WIDE_LANES);
    wide(s3).intoArray(sums, first + 3 * WIDE_LANES);
  }

  private static void one(
      int[] rows,
      double[] x,
      int from,
      int to,
      float[] matrix,
      int stride,
      int p,
      float[] sums,
      int first) {
    FloatVector s0 = fromArray(WIDE, sums, first);
    for (int k = from; k < to; k++) {
      FloatVector factor = wide(broadcast(WIDE, (float) x[k]));
      int at = rows[k] * stride + p;
      s0 = factor.lanewise(FMA, fromArray(WIDE, matrix, at), s0);
    }
    wide(s0).intoArray(sums, first);
  }

  /**
   * into += L · right, where L has {@code left[i · rowStep + k · columnStep]} in row i, column k.
   */
  static void multiply(
      float[] left, int rowStep, int columnStep, FloatMatrix right, FloatMatrix into) {
    for (int p = 0; p < into.stride; p += 2 * WIDE_LANES) {
      for (int row = 0; row < into.numRows; row += 4) {
        tile(left, rowStep, columnStep, right, into, row, p);
      }
    }
  }

  /**
   * Keeps four rows of two vectors in registers. At the edges, it computes the last row or vector
   * more than once.
   */
  private static void tile(
      float[] left,
      int rowStep,
      int columnStep,
      FloatMatrix right,
      FloatMatrix into,
      int a,
      int p) {
    int b = Math.min(a + 1, into.numRows - 1);
    int c = Math.min(a + 2, into.numRows - 1);
    int d = Math.min(a + 3, into.numRows - 1);
    int stride = into.stride;
    int q = Math.min(p + WIDE_LANES, stride - WIDE_LANES);
    float[] sums = into.values;
    FloatVector a0 = fromArray(WIDE, sums, a * stride + p);
    FloatVector a1 = fromArray(WIDE, sums, a * stride + q);
    FloatVector b0 = fromArray(WIDE, sums, b * stride + p);
    FloatVector b1 = fromArray(WIDE, sums, b * stride + q);
    FloatVector c0 = fromArray(WIDE, sums, c * stride + p);
    FloatVector c1 = fromArray(WIDE, sums, c * stride + q);
    FloatVector d0 = fromArray(WIDE, sums, d * stride + p);
    FloatVector d1 = fromArray(WIDE, sums, d * stride + q);
    for (int k = 0; k < right.numRows; k++) {
      FloatVector first = wide(fromArray(WIDE, right.values, k * stride + p));
      FloatVector second = wide(fromArray(WIDE, right.values, k * stride + q));
      int at = k * columnStep;
      FloatVector factor = wide(broadcast(WIDE, left[at + a * rowStep]));
      a0 = factor.lanewise(FMA, first, a0);
      a1 = factor.lanewise(FMA, second, a1);
      factor = wide(broadcast(WIDE, left[at + b * rowStep]));
      b0 = factor.lanewise(FMA, first, b0);
      b1 = factor.lanewise(FMA, second, b1);
      factor = wide(broadcast(WIDE, left[at + c * rowStep]));
      c0 = factor.lanewise(FMA, first, c0);
      c1 = factor.lanewise(FMA, second, c1);
      factor = wide(broadcast(WIDE, left[at + d * rowStep]));
      d0 = factor.lanewise(FMA, first, d0);
      d1 = factor.lanewise(FMA, second, d1);
    }
    wide(a0).intoArray(sums, a * stride + p);
    wide(a1).intoArray(sums, a * stride + q);
    wide(b0).intoArray(sums, b * stride + p);
    wide(b1).intoArray(sums, b * stride + q);
    wide(c0).intoArray(sums, c * stride + p);
    wide(c1).intoArray(sums, c * stride + q);
    wide(d0).intoArray(sums, d * stride + p);
    wide(d1).intoArray(sums, d * stride + q);
  }
}
