package dev.triptych.core.kernel;

import static jdk.incubator.vector.DoubleVector.broadcast;
import static jdk.incubator.vector.DoubleVector.fromArray;
import static jdk.incubator.vector.DoubleVector.zero;

import jdk.incubator.vector.DoubleVector;
import jdk.incubator.vector.VectorMask;
import jdk.incubator.vector.VectorOperators;
import jdk.incubator.vector.VectorSpecies;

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
    for (int e = from, at = f; e < to; e++, at += into.stride) {
      DoubleVector y = fromArray(S, source, rows.offsets[e] + f);
      y.mul(rows.first[e]).intoArray(into.tile, at);
      sum = y.mul(rows.second[e]).add(sum);
    }
    sum.intoArray(into.right, f);
  }

  /** Eliminates unknown i from one vector of the later rows, as far as it is on the diagonal. */
  static void eliminate(NormalEquations equations, int i, int f, double scale) {
    double[] matrix = equations.matrix;
    int stride = equations.stride;
    DoubleVector pivots = fromArray(S, matrix, i * stride + f).mul(scale);
    for (int j = i + 1, end = Math.min(equations.size, f + LANES); j < end; j++) {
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

  static void addGram(double[] rows, int numRows, int width, double[] matrix) {
    for (int i = 0; i < width; i += Kernels.BLOCK) {
      for (int j = i; j < width; j += LANES) {
        addGramTile(rows, numRows * width, width, i, j, matrix);
      }
    }
  }

  /** Keeps eight rows of one vector of the matrix in registers. */
  private static void addGramTile(double[] rows, int end, int width, int i, int j, double[] into) {
    int to = i * width + j;
    DoubleVector s0 = fromArray(S, into, to);
    DoubleVector s1 = fromArray(S, into, to + width);
    DoubleVector s2 = fromArray(S, into, to + 2 * width);
    DoubleVector s3 = fromArray(S, into, to + 3 * width);
    DoubleVector s4 = fromArray(S, into, to + 4 * width);
    DoubleVector s5 = fromArray(S, into, to + 5 * width);
    DoubleVector s6 = fromArray(S, into, to + 6 * width);
    DoubleVector s7 = fromArray(S, into, to + 7 * width);
    for (int at = 0; at < end; at += width) {
      DoubleVector x = fromArray(S, rows, at + j);
      s7 = broadcast(S, rows[at + i + 7]).fma(x, s7);
      s0 = broadcast(S, rows[at + i]).fma(x, s0);
      s1 = broadcast(S, rows[at + i + 1]).fma(x, s1);
      s2 = broadcast(S, rows[at + i + 2]).fma(x, s2);
      s3 = broadcast(S, rows[at + i + 3]).fma(x, s3);
      s4 = broadcast(S, rows[at + i + 4]).fma(x, s4);
      s5 = broadcast(S, rows[at + i + 5]).fma(x, s5);
      s6 = broadcast(S, rows[at + i + 6]).fma(x, s6);
    }
    s0.intoArray(into, to);
    s1.intoArray(into, to + width);
    s2.intoArray(into, to + 2 * width);
    s3.intoArray(into, to + 3 * width);
    s4.intoArray(into, to + 4 * width);
    s5.intoArray(into, to + 5 * width);
    s6.intoArray(into, to + 6 * width);
    s7.intoArray(into, to + 7 * width);
  }

  static int numBounded(double[] values, double bound) {
    int i = 0;
    while (i <= values.length - LANES
        && fromArray(S, values, i).abs().compare(VectorOperators.LE, bound).allTrue()) {
      i += LANES;
    }
    return i;
  }

  /** Updates the weights from {@code at} on with the gradient's values from {@code from} on. */
  static int adaGrad(AdaGradKernel rule, double[] gradient, int from, int at, int length) {
    double[] weights = rule.weights();
    double[] sums = rule.sums();
    double[] steps = rule.steps();
    int i = 0;
    for (; i <= length - LANES; i += LANES) {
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
    }
    return i;
  }

  /** One vector of {@link FactorKernel#sum}, for the factors from {@code f} on. */
  static void sumFactors(FactorKernel row, double[] weights, int f) {
    int[] offsets = row.offsets;
    double[] values = row.values;
    DoubleVector sum = zero(S);
    DoubleVector squares = zero(S);
    for (int e = 0; e < row.length; e++) {
      DoubleVector term = fromArray(S, weights, offsets[e] + f).mul(values[e]);
      sum = term.add(sum);
      squares = term.mul(term).add(squares);
    }
    sum.intoArray(row.sums, f);
    squares.intoArray(row.squares, f);
  }

  /** One vector of {@link FactorKernel#addGradient}, for the factors from {@code f} on. */
  static void addFactorGradient(
      FactorKernel row, double[] weights, int f, double slope, double own, double[] gradient) {
    int[] offsets = row.offsets;
    double[] values = row.values;
    DoubleVector sum = fromArray(S, row.sums, f).mul(slope);
    for (int e = 0; e < row.length; e++) {
      int at = offsets[e] + f;
      double x = values[e];
      fromArray(S, weights, at)
          .mul(own * x)
          .add(sum)
          .mul(x)
          .add(fromArray(S, gradient, at))
          .intoArray(gradient, at);
    }
  }
}
