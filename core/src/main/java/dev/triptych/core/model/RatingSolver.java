package dev.triptych.core.model;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RatingRows;
import dev.triptych.core.kernel.MatrixRows;
import dev.triptych.core.kernel.NormalEquations;
import java.util.Arrays;

/**
 * Finds the best weights of one user, given those of all items, or the other way around: one step
 * of alternating least squares. Reads {@link RatingRows}. Not thread-safe.
 */
public final class RatingSolver {
  private final RatingLoss loss;
  private final int rank;
  private final int width;
  private final double[] others;
  private final boolean isConstant;
  private final NormalEquations equations;

  /** For implicit feedback Σ q qᵀ over all others, and otherwise zero. */
  final NormalEquations gram;

  /** The latest row's entries. Callers may overwrite their coefficients. */
  final MatrixRows entries = new MatrixRows();

  double[] ratings = {};
  int numPenalized;
  private final double[] solution;

  /**
   * Creates a solver. For implicit feedback, that takes a pass over the other side.
   *
   * @param others the weights of the other side, {@link RatingLoss#width} for each. All zeros stand
   *     for the model that predicts the mean, so every solution is then zero too
   */
  public RatingSolver(RatingLoss loss, int rank, double[] others) {
    this.loss = loss;
    this.rank = rank;
    this.width = loss.width(rank);
    this.others = others;
    isConstant = Arrays.stream(others).allMatch(weight -> weight == 0);
    equations = new NormalEquations(width);
    gram = new NormalEquations(width);
    solution = new double[width];
    gram.addAll(others, loss.isImplicit() ? others.length / width : 0);
  }

  /** Returns the weights of a row, in an array that the next call overwrites. */
  public double[] solve(ExampleBlock block, int row) {
    entries.resize(block.rowLength(row));
    int[] offsets = entries.offsets;
    if (ratings.length < offsets.length) {
      ratings = new double[offsets.length];
    }
    block.copyRow(row, offsets, ratings);
    numPenalized = 0;
    for (int e = 0; e < entries.count(); e++) {
      offsets[e] *= width;
      entries.first[e] = loss.isImplicit() ? Math.sqrt(loss.curvature(ratings[e])) : 1;
      entries.second[e] =
          loss.target(ratings[e]) - (loss.hasBiases() ? others[offsets[e] + rank] : 0);
      numPenalized += loss.isPenalized(ratings[e]) ? 1 : 0;
    }
    equations.reset(gram);
    equations.add(others, entries, rank);
    double count = numPenalized + loss.priorRatings();
    equations.addToDiagonal(0, rank, count * loss.factorPenalty());
    equations.addToDiagonal(rank, width, count * loss.decay().ofLinear());
    if (!isConstant) {
      equations.solve(solution);
    }
    return solution;
  }

  /** Returns the weights of all rows of a block, one after the other. */
  public float[] solveAll(ExampleBlock block) {
    float[] all = new float[Math.multiplyExact(block.numRows(), width)];
    for (int row = 0; row < block.numRows(); row++) {
      double[] weights = solve(block, row);
      for (int f = 0; f < width; f++) {
        all[row * width + f] = (float) weights[f];
      }
    }
    return all;
  }
}
