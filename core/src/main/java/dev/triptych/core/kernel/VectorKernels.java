package dev.triptych.core.kernel;

import static jdk.incubator.vector.DoubleVector.broadcast;
import static jdk.incubator.vector.DoubleVector.fromArray;
import static jdk.incubator.vector.DoubleVector.zero;

import jdk.incubator.vector.DoubleVector;
import jdk.incubator.vector.VectorMask;
import jdk.incubator.vector.VectorOperators;
import jdk.incubator.vector.VectorSpecies;
import org.jspecify.annotations.Nullable;

/**
 * The vectorized parts of this package's loops; loaded only where the Vector API is. A method that
 * returns an {@code int} returns how many elements it has done.
 */
final class VectorKernels {
  /** The same as netlib's, because the JIT compiler makes its best code for a single species. */
  private static final VectorSpecies<Double> S = DoubleVector.SPECIES_MAX;

  static final int LANES = S.length();

  private VectorKernels() {}

  static int axpy(double a, double[] x, int xAt, double[] y, int yAt, int length) {
    int i = 0;
    for (; i <= length - LANES; i += LANES) {
      fromArray(S, x, xAt + i).mul(a).add(fromArray(S, y, yAt + i)).intoArray(y, yAt + i);
    }
    return i;
  }

  /** One vector of {@link MatrixRows#scatter}. */
  static void scatter(
      MatrixRows rows, double[] vector, int f, double[] weights, double[] gradient) {
    DoubleVector common = fromArray(S, vector, f);
    for (int e = 0; e < rows.count; e++) {
      int at = rows.offsets[e] + f;
      common
          .mul(rows.first[e])
          .add(fromArray(S, weights, at).mul(rows.second[e]))
          .add(fromArray(S, gradient, at))
          .intoArray(gradient, at);
    }
  }

  /** Copies one vector of each row into the tile, and sums that of the right-hand side. */
  static void gather(
      double[] source, MatrixRows rows, int from, int to, int f, NormalEquations into) {
    DoubleVector sum = fromArray(S, into.right, f);
    for (int e = from, at = GramTile.indexOf(0, f); e < to; e++, at += Kernels.BLOCK) {
      DoubleVector y = fromArray(S, source, rows.offsets[e] + f);
      y.mul(rows.first[e]).intoArray(into.tile.values, at);
      sum = y.mul(rows.second[e]).add(sum);
    }
    sum.intoArray(into.right, f);
  }

  /** Eliminates unknown i from one vector of the later rows, as far as it is on the diagonal. */
  static void eliminate(NormalEquations equations, int i, int f, double scale, int count) {
    double[] matrix = equations.matrix;
    int stride = equations.stride;
    DoubleVector pivots = fromArray(S, matrix, i * stride + f).mul(scale);
    for (int j = i + 1, end = Math.min(count, f + LANES); j < end; j++) {
      int at = j * stride + f;
      pivots.mul(matrix[i * stride + j]).add(fromArray(S, matrix, at)).intoArray(matrix, at);
    }
  }

  static double dot(double[] x, int xAt, double[] y, int yAt, int length) {
    DoubleVector sum = zero(S);
    for (int i = 0; i < length; i += LANES) {
      sum = fromArray(S, x, xAt + i).mul(fromArray(S, y, yAt + i)).add(sum);
    }

    return sum.reduceLanes(VectorOperators.ADD);
  }

  static int setRow(GramTile tile, int row, double factor, double[] source, int from, int length) {
    int j = 0;
    for (; j <= length - LANES; j += LANES) {
      fromArray(S, source, from + j).mul(factor).intoArray(tile.values, GramTile.indexOf(row, j));
    }
    return j;
  }

  static void addGram(
      double[] left, double[] right, int numRows, int from, int size, int width, double[] matrix) {
    // In this order, the two vectors of every row stay in the L1 cache.
    for (int end = (size + LANES - 1) & -LANES; end > from; end -= 2 * LANES) {
      int j = Math.max(from, end - 2 * LANES);
      for (int i = 0; i < Math.min(size, end); i += 4) {
        addGramTile(
            left,
            right,
            numRows * Kernels.BLOCK,
            width,
            i,
            j,
            end - LANES,
            matrix,
            i * width - from);
      }
    }
  }

  /** Returns the start of the vector after the one at f, or f again if that is the last. */
  private static int second(int f, int length) {
    return f + 2 * LANES <= length ? f + LANES : f;
  }

  /** Keeps two vectors of four rows of the matrix in registers. */
  private static void addGramTile(
      double[] left,
      double[] right,
      int end,
      int width,
      int i,
      int j,
      int k,
      double[] into,
      int to) {
    DoubleVector s0 = fromArray(S, into, to + j);
    DoubleVector t0 = fromArray(S, into, to + k);
    DoubleVector s1 = fromArray(S, into, to + width + j);
    DoubleVector t1 = fromArray(S, into, to + width + k);
    DoubleVector s2 = fromArray(S, into, to + 2 * width + j);
    DoubleVector t2 = fromArray(S, into, to + 2 * width + k);
    DoubleVector s3 = fromArray(S, into, to + 3 * width + j);
    DoubleVector t3 = fromArray(S, into, to + 3 * width + k);
    int ofI = GramTile.indexOf(0, i);
    int ofJ = GramTile.indexOf(0, j);
    int ofK = GramTile.indexOf(0, k);
    for (int at = 0; at < end; at += Kernels.BLOCK) {
      DoubleVector x = fromArray(S, right, at + ofJ);
      DoubleVector y = fromArray(S, right, at + ofK);
      DoubleVector factor = broadcast(S, left[at + ofI + 3]);
      s3 = factor.fma(x, s3);
      t3 = factor.fma(y, t3);
      factor = broadcast(S, left[at + ofI]);
      s0 = factor.fma(x, s0);
      t0 = factor.fma(y, t0);
      factor = broadcast(S, left[at + ofI + 1]);
      s1 = factor.fma(x, s1);
      t1 = factor.fma(y, t1);
      factor = broadcast(S, left[at + ofI + 2]);
      s2 = factor.fma(x, s2);
      t2 = factor.fma(y, t2);
    }
    s0.intoArray(into, to + j);
    t0.intoArray(into, to + k);
    s1.intoArray(into, to + width + j);
    t1.intoArray(into, to + width + k);
    s2.intoArray(into, to + 2 * width + j);
    t2.intoArray(into, to + 2 * width + k);
    s3.intoArray(into, to + 3 * width + j);
    t3.intoArray(into, to + 3 * width + k);
  }

  /**
   * Updates the weights from {@code at} on with the gradient's values from {@code from} on. Two
   * vectors per iteration make this too long for the JIT compiler to inline. In a large caller it
   * would run out of budget, and allocate the vectors on the heap.
   */
  static int adaGrad(AdaGradKernel rule, double[] gradient, int from, int at, int length) {
    double[] weights = rule.weights();
    double[] sums = rule.sums();
    double[] steps = rule.steps();
    int end = length & -LANES;
    for (int i = 0; i < end; i += 2 * LANES) {
      DoubleVector g = fromArray(S, gradient, from + i);
      VectorMask<Double> isZero = g.eq(0);
      if (!isZero.allTrue()) {
        int j = at + i;
        DoubleVector old = fromArray(S, sums, j);
        DoubleVector sum = g.mul(g).add(old.mul(rule.memory()).blend(old, isZero));
        sum.intoArray(sums, j);
        DoubleVector step = g.mul(-rule.alpha()).div(sum.sqrt().add(rule.epsilon()));
        step.add(fromArray(S, weights, j)).intoArray(weights, j);
        step.mul(rule.stepWeight()).add(fromArray(S, steps, j)).intoArray(steps, j);
      }
      if (i + LANES == end) {
        break;
      }
      DoubleVector h = fromArray(S, gradient, from + i + LANES);
      VectorMask<Double> isNone = h.eq(0);
      if (!isNone.allTrue()) {
        int j = at + i + LANES;
        DoubleVector old = fromArray(S, sums, j);
        DoubleVector sum = h.mul(h).add(old.mul(rule.memory()).blend(old, isNone));
        sum.intoArray(sums, j);
        DoubleVector step = h.mul(-rule.alpha()).div(sum.sqrt().add(rule.epsilon()));
        step.add(fromArray(S, weights, j)).intoArray(weights, j);
        step.mul(rule.stepWeight()).add(fromArray(S, steps, j)).intoArray(steps, j);
      }
    }
    return end;
  }

  /** Two vectors of {@link FactorKernel#sum}, for the factors from {@code f} on. */
  static void sumFactors(FactorKernel row, double[] weights, int f) {
    int g = second(f, row.sums.length);
    int[] offsets = row.offsets;
    double[] values = row.values;
    DoubleVector sum = zero(S);
    DoubleVector squares = zero(S);
    DoubleVector secondSum = zero(S);
    DoubleVector secondSquares = zero(S);
    for (int e = 0; e < row.length; e++) {
      DoubleVector x = broadcast(S, values[e]);
      DoubleVector term = fromArray(S, weights, offsets[e] + f).mul(x);
      sum = term.add(sum);
      squares = term.mul(term).add(squares);
      term = fromArray(S, weights, offsets[e] + g).mul(x);
      secondSum = term.add(secondSum);
      secondSquares = term.mul(term).add(secondSquares);
    }
    sum.intoArray(row.sums, f);
    squares.intoArray(row.squares, f);
    secondSum.intoArray(row.sums, g);
    secondSquares.intoArray(row.squares, g);
  }

  /** Two vectors of {@link FactorKernel#addGradient}, for the factors from {@code f} on. */
  static void addFactorGradient(
      FactorKernel row, double[] weights, int f, double slope, double own, double[] gradient) {
    int g = second(f, row.sums.length);
    int[] offsets = row.offsets;
    double[] values = row.values;
    DoubleVector sum = fromArray(S, row.sums, f).mul(slope);
    DoubleVector secondSum = fromArray(S, row.sums, g).mul(slope);
    for (int e = 0; e < row.length; e++) {
      int at = offsets[e];
      DoubleVector x = broadcast(S, values[e]);
      DoubleVector decay = x.mul(own);
      DoubleVector first =
          fromArray(S, weights, at + f)
              .mul(decay)
              .add(sum)
              .mul(x)
              .add(fromArray(S, gradient, at + f));
      fromArray(S, weights, at + g)
          .mul(decay)
          .add(secondSum)
          .mul(x)
          .add(fromArray(S, gradient, at + g))
          .intoArray(gradient, at + g);
      first.intoArray(gradient, at + f);
    }
  }

  /**
   * See {@link RowCombination#add}. Keeps the sums in registers, whereas the JIT compiler's own
   * vectors write each to memory after every row.
   */
  static void combine(
      int @Nullable [] indices,
      double[] x,
      int from,
      int to,
      double[] matrix,
      int base,
      int stride,
      double[] into,
      int at,
      int width) {
    int p = 0;
    for (; p <= width - 4 * LANES; p += 4 * LANES) {
      combineFour(indices, x, from, to, matrix, base + p, stride, into, at + p);
    }
    for (; p <= width - LANES; p += LANES) {
      combineOne(indices, x, from, to, matrix, base + p, stride, into, at + p);
    }
    for (; p < width; p++) {
      double sum = into[at + p];
      for (int k = from; k < to; k++) {
        sum += x[k] * matrix[base + p + RowCombination.row(indices, k, from) * stride];
      }
      into[at + p] = sum;
    }
  }

  private static void combineFour(
      int @Nullable [] indices,
      double[] x,
      int from,
      int to,
      double[] matrix,
      int base,
      int stride,
      double[] into,
      int at) {
    DoubleVector s0 = fromArray(S, into, at);
    DoubleVector s1 = fromArray(S, into, at + LANES);
    DoubleVector s2 = fromArray(S, into, at + 2 * LANES);
    DoubleVector s3 = fromArray(S, into, at + 3 * LANES);
    for (int k = from; k < to; k++) {
      DoubleVector factor = broadcast(S, x[k]);
      int r = base + RowCombination.row(indices, k, from) * stride;
      s0 = factor.fma(fromArray(S, matrix, r), s0);
      s1 = factor.fma(fromArray(S, matrix, r + LANES), s1);
      s2 = factor.fma(fromArray(S, matrix, r + 2 * LANES), s2);
      s3 = factor.fma(fromArray(S, matrix, r + 3 * LANES), s3);
    }
    s0.intoArray(into, at);
    s1.intoArray(into, at + LANES);
    s2.intoArray(into, at + 2 * LANES);
    s3.intoArray(into, at + 3 * LANES);
  }

  private static void combineOne(
      int @Nullable [] indices,
      double[] x,
      int from,
      int to,
      double[] matrix,
      int base,
      int stride,
      double[] into,
      int at) {
    DoubleVector sum = fromArray(S, into, at);
    for (int k = from; k < to; k++) {
      sum =
          fromArray(S, matrix, base + RowCombination.row(indices, k, from) * stride)
              .fma(broadcast(S, x[k]), sum);
    }
    sum.intoArray(into, at);
  }
}
