package dev.triptych.gossip.mixing;

import dev.triptych.core.kernel.Lapack;
import java.util.Arrays;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.netlib.util.intW;

/**
 * Eigenvalues of averaging maps W with W1 = 1, the constant vector's eigenvalue 1 left out. Of
 * small maps LAPACK computes all. Of large ones the outermost are approached from inside: symmetric
 * W by Lanczos' method, on (I − W)⁻¹ where {@link LaplacianSolver} can do that; normal W (all
 * circulants are) by the same on WᵀW; others by power iteration. Not by ARPACK, which takes three
 * times as long on symmetric W and goes astray where many eigenvalues have nearly the same modulus.
 */
final class Spectrum {
  /** Largest n for which all eigenvalues of a symmetric W are computed. */
  static final int DENSE_LIMIT = 512;

  /** Largest n for which all eigenvalues of another W are computed. */
  static final int GENERAL_LIMIT = 192;

  /** Multiplications with W that an approximation may take. */
  private static final int MAX_PRODUCTS = 20_000;

  private static final double TOLERANCE = 1e-12;

  /** Of (I − W)⁻¹, whose products lose some digits. */
  private static final double INVERSE_TOLERANCE = 1e-9;

  /** How near the smallest eigenvalue of a large W is approached. */
  private static final double SMALLEST_TOLERANCE = 1e-6;

  /** What rounding leaves where a Krylov space ends. */
  private static final double EXHAUSTED = 1e-12;

  private Spectrum() {}

  /** y ← Wx. */
  interface LinearMap {
    void multiply(double[] x, double[] y);
  }

  /** The outermost eigenvalues of a symmetric W. */
  record Ends(double smallest, double largest) {
    double modulus() {
      return Math.max(Math.abs(smallest), Math.abs(largest));
    }
  }

  /** The largest modulus of a W that is not symmetric. */
  static double secondModulus(MixingMatrix w) {
    int n = w.numNodes();
    if (n > GENERAL_LIMIT
        && longestRow(w) <= 3
        && w.isDoublyStochastic()
        && isNormal(n, w::multiply, w::multiplyTransposed)) {
      LaplacianSolver inverse = LaplacianSolver.tryFor(gram(w));
      if (inverse != null) {
        return Math.sqrt(1 - gap(n, inverse));
      }
    }
    return secondModulus(n, w::multiply, w::multiplyTransposed);
  }

  /** The largest modulus; W need not be symmetric. */
  static double secondModulus(int n, LinearMap w, LinearMap transposed) {
    double modulus;
    if (n <= GENERAL_LIMIT) {
      modulus = general(n, w);
    } else if (isNormal(n, w, transposed)) {
      // The eigenvalues of WᵀW are the squares of W's moduli.
      Ends ends = lanczos(n, product(n, w, transposed), TOLERANCE, Double.POSITIVE_INFINITY);
      modulus = Math.sqrt(Math.max(0, ends.largest));
    } else {
      modulus = powerIteration(n, w);
    }
    return withoutRounding(modulus, n);
  }

  private static LinearMap product(int n, LinearMap first, LinearMap second) {
    double[] between = new double[n];
    return (x, y) -> {
      first.multiply(x, between);
      second.multiply(between, y);
    };
  }

  /** Whether WWᵀ = WᵀW, tried on one random vector: a false yes has probability zero. */
  private static boolean isNormal(int n, LinearMap w, LinearMap transposed) {
    double[] difference = new double[n];
    double[] other = new double[n];
    product(n, w, transposed).multiply(start(n), difference);
    product(n, transposed, w).multiply(start(n), other);
    for (int i = 0; i < n; i++) {
      difference[i] -= other[i];
    }
    return Math.sqrt(dot(difference, difference)) < 1e-12;
  }

  /** Both ends of a symmetric W; 1 for a single node. */
  static Ends ends(MixingMatrix w) {
    Ends ends = w.numNodes() == 1 ? new Ends(1, 1) : computedEnds(w);
    return new Ends(
        withoutRounding(ends.smallest, w.numNodes()), withoutRounding(ends.largest, w.numNodes()));
  }

  private static Ends computedEnds(MixingMatrix w) {
    int n = w.numNodes();
    if (n <= DENSE_LIMIT) {
      double[] values = symmetric("N", dense(n, w::multiply), n);
      // The largest one is the constant vector's.
      return new Ends(values[0], values[n - 2]);
    }
    LaplacianSolver inverse = w.isDoublyStochastic() ? LaplacianSolver.tryFor(w) : null;
    if (inverse == null) {
      return lanczos(n, w::multiply, TOLERANCE, SMALLEST_TOLERANCE);
    }
    Ends ends = lanczos(n, w::multiply, Double.POSITIVE_INFINITY, SMALLEST_TOLERANCE);
    return new Ends(ends.smallest, 1 - gap(n, inverse));
  }

  /** 1 less the largest eigenvalue of W, from (I − W)⁻¹. */
  private static double gap(int n, LaplacianSolver inverse) {
    return 1 / lanczos(n, inverse::solve, INVERSE_TOLERANCE, Double.POSITIVE_INFINITY).largest;
  }

  /** Zero for what rounding leaves of a zero. */
  private static double withoutRounding(double value, int n) {
    return Math.abs(value) < 1e-14 * n ? 0 : value;
  }

  /**
   * All eigenvalues of a symmetric matrix, ascending.
   *
   * @param job "V" to get the eigenvectors in place of the matrix, row by row, else "N"
   * @param matrix overwritten
   */
  static double[] symmetric(String job, double[] matrix, int n) {
    double[] values = new double[n];
    double[] work = new double[3 * n];
    intW info = new intW(0);
    Lapack.fastest().dsyev(job, "U", n, matrix, n, values, work, work.length, info);
    check("dsyev", info);
    return values;
  }

  private static double general(int n, LinearMap w) {
    double[] matrix = dense(n, w);
    for (int i = 0; i < matrix.length; i++) {
      matrix[i] -= 1.0 / n;
    }
    double[] re = new double[n];
    double[] im = new double[n];
    double[] none = new double[1];
    double[] work = new double[4 * n];
    intW info = new intW(0);
    Lapack.fastest()
        .dgeev("N", "N", n, matrix, n, re, im, none, 1, none, 1, work, work.length, info);
    check("dgeev", info);
    return IntStream.range(0, n).mapToDouble(i -> Math.hypot(re[i], im[i])).max().orElse(0);
  }

  /** Column-major. */
  private static double[] dense(int n, LinearMap w) {
    double[] dense = new double[n * n];
    double[] unit = new double[n];
    double[] column = new double[n];
    for (int j = 0; j < n; j++) {
      unit[j] = 1;
      w.multiply(unit, column);
      unit[j] = 0;
      System.arraycopy(column, 0, dense, j * n, n);
    }
    return dense;
  }

  private static int longestRow(MixingMatrix w) {
    int longest = 0;
    for (int i = 0; i < w.numNodes(); i++) {
      longest = Math.max(longest, w.sources(i).length);
    }
    return longest;
  }

  /** WᵀW. */
  private static MixingMatrix gram(MixingMatrix w) {
    RoundWeights gram = new RoundWeights(w.numNodes());
    for (int i = 0; i < w.numNodes(); i++) {
      for (int a : w.sources(i)) {
        for (int b : w.sources(i)) {
          gram.hear(a, b, w.weight(i, a) * w.weight(i, b));
        }
      }
    }
    return gram.build(w.rule());
  }

  /**
   * The outermost Ritz values of a growing Krylov space that is kept orthogonal to the constant
   * vector. Not reorthogonalised otherwise: that only repeats converged values. Ends when neither
   * changes by more than its tolerance while the space doubles.
   */
  static Ends lanczos(int n, LinearMap w, double modulusTolerance, double smallestTolerance) {
    double[] previous = new double[n];
    double[] vector = start(n);
    double[] product = new double[n];
    double[] diagonal = new double[MAX_PRODUCTS];
    double[] offDiagonal = new double[MAX_PRODUCTS];
    Ends ends = new Ends(0, 0);
    double beta = 0;
    int nextCheck = 16;
    for (int k = 0; k < MAX_PRODUCTS; k++) {
      w.multiply(vector, product);
      removeMean(product);
      double alpha = dot(vector, product);
      for (int i = 0; i < n; i++) {
        product[i] -= alpha * vector[i] + beta * previous[i];
      }
      diagonal[k] = alpha;
      beta = Math.sqrt(dot(product, product));
      offDiagonal[k] = beta;
      boolean exhausted = beta <= EXHAUSTED * Math.max(1, Math.abs(alpha));
      if (exhausted || k + 1 == nextCheck || k + 1 == MAX_PRODUCTS) {
        Ends before = ends;
        ends = ritzEnds(diagonal, offDiagonal, k + 1);
        if (exhausted
            || (isNear(ends.modulus(), before.modulus(), modulusTolerance)
                && isNear(ends.smallest(), before.smallest(), smallestTolerance))) {
          return ends;
        }
        nextCheck *= 2;
      }
      double[] recycled = previous;
      previous = vector;
      vector = product;
      product = recycled;
      for (int i = 0; i < n; i++) {
        vector[i] /= beta;
      }
    }
    return ends;
  }

  private static boolean isNear(double value, double before, double tolerance) {
    // Relative, but not to what rounding leaves of 0.
    return Math.abs(value - before) <= tolerance * Math.max(0.1, Math.abs(value));
  }

  private static Ends ritzEnds(double[] diagonal, double[] offDiagonal, int size) {
    double[] d = Arrays.copyOf(diagonal, size);
    double[] e = Arrays.copyOf(offDiagonal, size);
    intW info = new intW(0);
    Lapack.fastest().dsterf(size, d, e, info);
    check("dsterf", info);
    return new Ends(d[0], d[size - 1]);
  }

  /** The mean factor by which W stretches a distance to the mean, over the latest iterations. */
  static double powerIteration(int n, LinearMap w) {
    double[] vector = start(n);
    double[] product = new double[n];
    double growth = 0;
    for (int batch = 64; batch <= MAX_PRODUCTS / 2; batch *= 2) {
      double before = growth;
      double logGrowth = 0;
      for (int k = 0; k < batch; k++) {
        w.multiply(vector, product);
        removeMean(product);
        double norm = Math.sqrt(dot(product, product));
        if (norm == 0) {
          return 0;
        }
        logGrowth += Math.log(norm);
        for (int i = 0; i < n; i++) {
          vector[i] = product[i] / norm;
        }
      }
      growth = Math.exp(logGrowth / batch);
      if (isNear(growth, before, TOLERANCE)) {
        break;
      }
    }
    return growth;
  }

  /** A fixed random unit vector orthogonal to the constant one. */
  static double[] start(int n) {
    double[] vector = new SplittableRandom(n).doubles(n, -0.5, 0.5).toArray();
    removeMean(vector);
    double norm = Math.sqrt(dot(vector, vector));
    for (int i = 0; i < n; i++) {
      vector[i] /= norm;
    }
    return vector;
  }

  static void removeMean(double[] vector) {
    double sum = 0;
    for (double v : vector) {
      sum += v;
    }
    double mean = sum / vector.length;
    for (int i = 0; i < vector.length; i++) {
      vector[i] -= mean;
    }
  }

  static double dot(double[] a, double[] b) {
    double sum = 0;
    for (int i = 0; i < a.length; i++) {
      sum += a[i] * b[i];
    }
    return sum;
  }

  private static void check(String routine, intW info) {
    if (info.val != 0) {
      throw new ArithmeticException(routine + " failed with info " + info.val);
    }
  }
}
