package dev.triptych.core.family.ratings;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RatingRows;
import dev.triptych.core.kernel.ConjugateGradients;
import dev.triptych.core.kernel.DualEquations;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.kernel.MatrixRows;
import dev.triptych.core.kernel.NonnegativeEquations;
import dev.triptych.core.kernel.NormalEquations;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Finds the best weights of one user, given those of all items, or the other way around: one step
 * of alternating least squares. Reads {@link RatingRows}. Not thread-safe.
 */
public final class RatingSolver {
  /** Positions in {@link #sums}: the ratings, and their loss if all weights were zero. */
  public static final int COUNT = 0;

  public static final int LOSS_AT_ZERO = 1;

  /** The loss with the penalty of the solved rows, and that penalty without their prior. */
  public static final int LOSS = 2;

  public static final int PENALTY = 3;

  private final double[] sums = new double[4];
  private final RatingLoss loss;
  private final int rank;
  private final int width;
  private final double[] others;
  private final boolean isConstant;
  final NormalEquations equations;

  /** For implicit feedback Σ q qᵀ over all others, and otherwise zero. */
  final NormalEquations gram;

  /** The latest row's entries. Callers may overwrite their coefficients. */
  final MatrixRows entries = new MatrixRows();

  /** Whether negative weights of the other side count as 0; only for explicit ratings. */
  boolean projects;

  // What the latest row was solved from: the other side and the entries, or their projection.
  double[] source;
  MatrixRows rows = entries;

  double[] ratings = {};
  int numPenalized;
  private final DualEquations dual;
  private final @Nullable NonnegativeEquations nonnegative;

  private final double[] solution;
  private double decrease;
  @Nullable ConjugateGradients iterative;

  /**
   * Creates a solver. For implicit feedback, that takes a pass over the other side.
   *
   * @param others the weights of the other side, {@link RatingLoss#width} for each. All zeros stand
   *     for the model that predicts the mean, so every solution is then zero too
   */
  public RatingSolver(RatingLoss loss, int rank, double[] others) {
    this(
        loss,
        rank,
        others,
        new NormalEquations(loss.width(rank)),
        Arrays.stream(others).allMatch(weight -> weight == 0));
    gram.addAll(others, loss.isImplicit() ? others.length / width : 0);
    iterative =
        loss.isSolvedIteratively(rank) && !isConstant ? ConjugateGradients.of(others, gram) : null;
  }

  RatingSolver(
      RatingLoss loss, int rank, double[] others, NormalEquations gram, boolean isConstant) {
    this.loss = loss;
    this.rank = rank;
    this.width = loss.width(rank);
    this.others = others;
    this.source = others;
    this.gram = gram;
    this.isConstant = isConstant;
    equations = new NormalEquations(width);
    dual = new DualEquations(width);
    nonnegative = loss.isNonnegative() ? new NonnegativeEquations(width) : null;
    solution = new double[width];
  }

  /** Returns a solver for another thread, which shares the other side and its Gram matrix. */
  public RatingSolver fork() {
    RatingSolver fork = new RatingSolver(loss, rank, others, gram, isConstant);
    fork.iterative = iterative == null ? null : iterative.fork();
    return fork;
  }

  /** Returns the weights of a row, in an array that the next call overwrites. */
  public double[] solve(ExampleBlock block, int row) {
    reserve(block.rowLength(row));
    block.copyRow(row, entries.offsets, ratings);
    numPenalized = 0;
    weighEntries();
    if (projects) {
      project();
    }
    double count = numPenalized + loss.priorRatings();
    double onFactors = count * loss.factorPenalty();
    double onBias = count * loss.decay().ofLinear();
    if (loss.isNonnegative() && !loss.isImplicit() && onFactors > 0) {
      decrease = dual.solveNonnegative(source, rows, onFactors, solution);
      if (!Double.isNaN(decrease)) {
        return solution;
      }
    }
    if (dual.suits(entries.count())
        && !loss.isNonnegative()
        && !loss.isImplicit()
        && !isConstant
        && onFactors > 0
        && (onBias > 0 || !loss.hasBiases())) {
      decrease = dual.solve(others, entries, rank, onFactors, onBias, solution);
      return solution;
    }
    if (iterative != null && onFactors > 0) {
      decrease = iterative.solve(entries, onFactors, solution);
      if (Double.isFinite(decrease)) {
        return solution;
      }
    }
    equations.reset(gram);
    equations.add(source, rows, rank);
    return finish();
  }

  /** Copies only the entries' weights, because a mini-batch has few of all items. */
  private void project() {
    int count = entries.count();
    if (rows == entries || source.length < count * width) {
      rows = new MatrixRows();
      source = new double[Math.multiplyExact(count + count / 2, width)];
    }
    rows.resize(count);
    for (int e = 0; e < count; e++) {
      rows.offsets[e] = e * width;
      rows.first[e] = entries.first[e];
      rows.second[e] = entries.second[e];
      for (int f = 0, at = entries.offsets[e]; f < width; f++) {
        source[e * width + f] = Math.max(0, others[at + f]);
      }
    }
  }

  /** Makes room for the columns and the ratings of so many entries. */
  void reserve(int count) {
    entries.resize(count);
    if (ratings.length < entries.offsets.length) {
      ratings = new double[entries.offsets.length];
    }
  }

  void begin() {
    equations.reset(gram);
    numPenalized = 0;
  }

  void addEntries() {
    weighEntries();
    equations.add(others, entries, rank);
  }

  private void weighEntries() {
    int[] offsets = entries.offsets;
    for (int e = 0; e < entries.count(); e++) {
      offsets[e] *= width;
      entries.first[e] = loss.isImplicit() ? Math.sqrt(loss.curvature(ratings[e])) : 1;
      entries.second[e] =
          loss.target(ratings[e]) - (loss.hasBiases() ? others[offsets[e] + rank] : 0);
      numPenalized += loss.isPenalized(ratings[e]) ? 1 : 0;
    }
  }

  double[] finish() {
    double count = numPenalized + loss.priorRatings();
    equations.addToDiagonal(0, rank, count * loss.factorPenalty());
    equations.addToDiagonal(rank, width, count * loss.decay().ofLinear());
    if (nonnegative != null) {
      decrease = nonnegative.solve(equations, solution);
    } else if (!isConstant) {
      equations.solve(solution);
      decrease = equations.decrease();
    }
    return solution;
  }

  /** Returns the weights of all rows of a block, one after the other. */
  public float[] solveAll(ExampleBlock block) {
    float[] all = new float[Math.multiplyExact(block.numRows(), width)];
    for (int row = 0; row < block.numRows(); row++) {
      double[] weights = solve(block, row);
      addToSums();
      for (int f = 0; f < width; f++) {
        all[row * width + f] = (float) weights[f];
      }
    }
    return all;
  }

  private void addToSums() {
    double constant = 0;
    double squares = 0;
    if (loss.isImplicit()) {
      for (int e = 0; e < entries.count(); e++) {
        constant += entries.second[e];
      }
    } else {
      constant = Kernels.dot(entries.second, 0, entries.second, 0, entries.count());
      for (int e = 0; e < entries.count(); e++) {
        squares += (ratings[e] - loss.mean()) * (ratings[e] - loss.mean());
      }
    }

    double half = loss.unit() * loss.unit() / 2;
    sums[COUNT] += entries.count();
    sums[LOSS_AT_ZERO] += loss.isImplicit() ? half * constant : squares / 2;
    sums[LOSS] += half * (constant - decrease);
    sums[PENALTY] += penalty();
  }

  /** Returns the penalty of the latest solution, without its prior. */
  double penalty() {
    double bias = loss.hasBiases() ? solution[rank] : 0;
    return loss.unit()
        * loss.unit()
        / 2
        * numPenalized
        * (loss.factorPenalty() * Kernels.dot(solution, 0, solution, 0, rank)
            + loss.decay().ofLinear() * bias * bias);
  }

  /**
   * Returns sums over all rows of {@link #solveAll}. The objective is the users' loss plus the
   * items' penalty, over the count.
   */
  public double[] sums() {
    return sums.clone();
  }
}
