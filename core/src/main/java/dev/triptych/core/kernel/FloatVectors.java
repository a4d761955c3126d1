package dev.triptych.core.kernel;

import static jdk.incubator.vector.FloatVector.broadcast;
import static jdk.incubator.vector.FloatVector.fromArray;
import static jdk.incubator.vector.FloatVector.zero;
import static jdk.incubator.vector.VectorOperators.FMA;

import jdk.incubator.vector.FloatVector;
import jdk.incubator.vector.VectorOperators;
import jdk.incubator.vector.VectorSpecies;

/**
 * The vectorized loops of {@link FloatMatrix} and {@link RoundedProduct}, and the vectors of all
 * float32 loops; loaded only where the Vector API is.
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

  static final int TILE_COLUMNS = 2 * WIDE_LANES;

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

  /** Sets the sums, which are as long as a row of the matrix, keeping them in registers. */
  static void combine(int[] rows, double[] x, int from, int to, float[] matrix, float[] sums) {
    int p = 0;
    for (; p <= sums.length - 8 * WIDE_LANES; p += 8 * WIDE_LANES) {
      eight(rows, x, from, to, matrix, p, sums);
    }
    for (; p <= sums.length - 4 * WIDE_LANES; p += 4 * WIDE_LANES) {
      four(rows, x, from, to, matrix, p, sums);
    }
    for (; p < sums.length; p += WIDE_LANES) {
      one(rows, x, from, to, matrix, p, sums);
    }
  }

  private static FloatVector wide(FloatVector wide) {
    return WIDE_TYPE.cast(wide);
  }

  private static void eight(
      int[] rows, double[] x, int from, int to, float[] matrix, int p, float[] sums) {
    FloatVector s0 = zero(WIDE);
    FloatVector s1 = zero(WIDE);
    FloatVector s2 = zero(WIDE);
    FloatVector s3 = zero(WIDE);
    FloatVector s4 = zero(WIDE);
    FloatVector s5 = zero(WIDE);
    FloatVector s6 = zero(WIDE);
    FloatVector s7 = zero(WIDE);
    for (int k = from; k < to; k++) {
      FloatVector factor = wide(broadcast(WIDE, (float) x[k]));
      int at = rows[k] * sums.length + p;
      s7 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 7 * WIDE_LANES), s7);
      s6 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 6 * WIDE_LANES), s6);
      s5 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 5 * WIDE_LANES), s5);
      s4 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 4 * WIDE_LANES), s4);
      s3 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 3 * WIDE_LANES), s3);
      s2 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 2 * WIDE_LANES), s2);
      s1 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + WIDE_LANES), s1);
      s0 = factor.lanewise(FMA, fromArray(WIDE, matrix, at), s0);
    }
    wide(s0).intoArray(sums, p);
    wide(s1).intoArray(sums, p + WIDE_LANES);
    wide(s2).intoArray(sums, p + 2 * WIDE_LANES);
    wide(s3).intoArray(sums, p + 3 * WIDE_LANES);
    wide(s4).intoArray(sums, p + 4 * WIDE_LANES);
    wide(s5).intoArray(sums, p + 5 * WIDE_LANES);
    wide(s6).intoArray(sums, p + 6 * WIDE_LANES);
    wide(s7).intoArray(sums, p + 7 * WIDE_LANES);
  }

  private static void four(
      int[] rows, double[] x, int from, int to, float[] matrix, int p, float[] sums) {
    FloatVector s0 = zero(WIDE);
    FloatVector s1 = zero(WIDE);
    FloatVector s2 = zero(WIDE);
    FloatVector s3 = zero(WIDE);
    for (int k = from; k < to; k++) {
      FloatVector factor = wide(broadcast(WIDE, (float) x[k]));
      int at = rows[k] * sums.length + p;
      s3 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 3 * WIDE_LANES), s3);
      s2 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + 2 * WIDE_LANES), s2);
      s1 = factor.lanewise(FMA, fromArray(WIDE, matrix, at + WIDE_LANES), s1);
      s0 = factor.lanewise(FMA, fromArray(WIDE, matrix, at), s0);
    }
    wide(s0).intoArray(sums, p);
    wide(s1).intoArray(sums, p + WIDE_LANES);
    wide(s2).intoArray(sums, p + 2 * WIDE_LANES);
    wide(s3).intoArray(sums, p + 3 * WIDE_LANES);
  }

  /** Sets a tile of a {@link RoundedProduct} from two strips with so many rows. */
  static void multiply(float[] left, int leftAt, float[] right, int length, float[] tile) {
    FloatVector a0 = zero(WIDE);
    FloatVector a1 = zero(WIDE);
    FloatVector b0 = zero(WIDE);
    FloatVector b1 = zero(WIDE);
    FloatVector c0 = zero(WIDE);
    FloatVector c1 = zero(WIDE);
    FloatVector d0 = zero(WIDE);
    FloatVector d1 = zero(WIDE);
    for (int k = 0; k < length; k++) {
      FloatVector first = wide(fromArray(WIDE, right, k * TILE_COLUMNS));
      FloatVector second = wide(fromArray(WIDE, right, k * TILE_COLUMNS + WIDE_LANES));
      int at = leftAt + k * RoundedProduct.TILE_ROWS;
      FloatVector factor = wide(broadcast(WIDE, left[at]));
      a0 = factor.lanewise(FMA, first, a0);
      a1 = factor.lanewise(FMA, second, a1);
      factor = wide(broadcast(WIDE, left[at + 1]));
      b0 = factor.lanewise(FMA, first, b0);
      b1 = factor.lanewise(FMA, second, b1);
      factor = wide(broadcast(WIDE, left[at + 2]));
      c0 = factor.lanewise(FMA, first, c0);
      c1 = factor.lanewise(FMA, second, c1);
      factor = wide(broadcast(WIDE, left[at + 3]));
      d0 = factor.lanewise(FMA, first, d0);
      d1 = factor.lanewise(FMA, second, d1);
    }
    wide(a0).intoArray(tile, 0);
    wide(a1).intoArray(tile, WIDE_LANES);
    wide(b0).intoArray(tile, 2 * WIDE_LANES);
    wide(b1).intoArray(tile, 3 * WIDE_LANES);
    wide(c0).intoArray(tile, 4 * WIDE_LANES);
    wide(c1).intoArray(tile, 5 * WIDE_LANES);
    wide(d0).intoArray(tile, 6 * WIDE_LANES);
    wide(d1).intoArray(tile, 7 * WIDE_LANES);
  }

  private static void one(
      int[] rows, double[] x, int from, int to, float[] matrix, int p, float[] sums) {
    FloatVector s0 = zero(WIDE);
    for (int k = from; k < to; k++) {
      FloatVector factor = wide(broadcast(WIDE, (float) x[k]));
      int at = rows[k] * sums.length + p;
      s0 = factor.lanewise(FMA, fromArray(WIDE, matrix, at), s0);
    }
    wide(s0).intoArray(sums, p);
  }
}
