package dev.triptych.core.family.ratings;

import static dev.triptych.core.Arguments.check;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.data.RatingRows;
import dev.triptych.core.kernel.FloatMatrix;
import dev.triptych.core.kernel.Kernels;
import dev.triptych.core.kernel.NormalEquations;
import dev.triptych.core.kernel.RowCombination;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.InitialWeights;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.ModelReplica.SharedGradient;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A matrix factorization whose only weights are those of the items. A row holds all ratings of one
 * user ({@link RatingRows}), and its loss is the minimum over that user's weights, so they are
 * never stored or sent (variable projection; Golub, Pereyra 1973). The gradient of that minimum is
 * the partial one at the minimizer.
 *
 * <p>Nonnegative item factors are q = max(0, w), so that trainers need no projection. The gradient
 * is then that at q, except that the penalty pulls on w. This normal map (Robinson 1992) is zero
 * only where q meets the KKT conditions, and unlike the slope in w, it can revive a factor at 0.
 *
 * @param numFeatures the items
 * @param ratingsPerRow on average, which makes the objective a mean over ratings
 * @param startsAtOne whether the first factor of every item starts at 1 instead of near 0
 */
public record ItemFactors(
    RatingLoss loss, int numFeatures, int rank, double ratingsPerRow, boolean startsAtOne)
    implements ModelFamily.Member {
  /** The name that checkpoints store. */
  public static final String NAME = "item-factors";

  private static final double INITIAL_SCALE = 0.01;

  /** Of factors that learn the mean rating, relative to their common start. */
  private static final double INITIAL_SPREAD = 0.25;

  public ItemFactors {
    check(rank >= 1, "at least 1 factor, got %s", rank);
    Model.requireArray((long) numFeatures * loss.width(rank));
  }

  public ItemFactors(RatingLoss loss, int numFeatures, int rank, double ratingsPerRow) {
    this(loss, numFeatures, rank, ratingsPerRow, false);
  }

  @Override
  public ModelFamily family() {
    return new RatingsFamily(this);
  }

  @Override
  public int parametersPerFeature() {
    return loss.width(rank);
  }

  @Override
  public int numParameters() {
    return numFeatureParameters();
  }

  @Override
  public LabelKind labelKind() {
    return LabelKind.REAL;
  }

  @Override
  public InitialWeights initialWeights(long seed) {
    InitialWeights drawn =
        new InitialWeights.Drawn(
            seed, 0, 1, 0, List.of(new InitialWeights.Range(numParameters(), INITIAL_SCALE)));
    if (!startsAtOne && !loss.isNonnegative() && !loss.learnsMean()) {
      return drawn;
    }
    double[] weights = drawn.toArray(numParameters());
    if (loss.isNonnegative() || loss.learnsMean()) {
      // Without biases, an item with few ratings must start as an average one, of length 1.
      Arrays.setAll(
          weights,
          j ->
              loss.isImplicit()
                  ? Math.abs(weights[j])
                  : (1 + INITIAL_SPREAD * weights[j] / INITIAL_SCALE) / Math.sqrt(rank));
    }
    for (int at = 0; startsAtOne && at < weights.length; at += parametersPerFeature()) {
      weights[at] = 1;
    }
    return new InitialWeights.Given(weights);
  }

  /** Returns the weights with the factors that they stand for; without a constraint, no copy. */
  public double[] projected(double[] weights) {
    if (!loss.isNonnegative()) {
      return weights;
    }
    double[] factors = new double[weights.length];
    for (int j = 0; j < factors.length; j++) {
      factors[j] = Math.max(0, weights[j]);
    }
    return factors;
  }

  /** Returns the factor between a row's loss in the units of the weights and its share of F. */
  public double lossScale() {
    return loss.unit() * loss.unit() / ratingsPerRow;
  }

  /** Predicts a held-out rating in a block of {@link RatingRows#withContext}. */
  @Override
  public double score(ExampleBlock block, int row, double[] weights) {
    int context = row;
    while (context > 0 && block.weight(context) > 0) {
      context--;
    }
    return scores(block.pick(new int[] {context, row}), weights)[1];
  }

  @Override
  public double[] scores(ExampleBlock block, double[] given) {
    double[] weights = projected(given);
    RatingSolver solver = new RatingSolver(loss, rank, weights);
    double[] scores = new double[block.numRows()];
    double[] user = new double[parametersPerFeature()];
    for (int row = 0; row < scores.length; row++) {
      if (block.weight(row) == 0) {
        user = solver.solve(block, row);
      } else {
        int at = block.columnAt(row, 0) * user.length;
        scores[row] = loss.mean() + loss.unit() * score(user, weights, at);
      }
    }
    return scores;
  }

  private double score(double[] user, double[] weights, int at) {
    double biases = loss.hasBiases() ? user[rank] + weights[at + rank] : 0;
    return biases + Kernels.dot(user, 0, weights, at, rank);
  }

  @Override
  public double lossSum(ExampleBlock block, double[] given) {
    double[] weights = projected(given);
    RatingSolver solver = new RatingSolver(loss, rank, weights);
    double sum = 0;
    for (int row = 0; row < block.numRows(); row++) {
      double[] user = solver.solve(block, row);
      double twice = (solver.numPenalized + loss.priorRatings()) * twicePenalty(user, 0);
      for (int e = 0; e < solver.entries.count(); e++) {
        int at = solver.entries.offsets[e];
        twice += loss.twiceLoss(score(user, weights, at), solver.ratings[e]);
        twice += loss.isPenalized(solver.ratings[e]) ? twicePenalty(weights, at) : 0;
      }
      twice += loss.isImplicit() ? solver.gram.quadraticForm(user) : 0;
      sum += block.weight(row) * twice;
    }
    return sum * lossScale() / 2;
  }

  private double twicePenalty(double[] weights, int at) {
    double bias = loss.hasBiases() ? weights[at + rank] : 0;
    return loss.factorPenalty() * Kernels.dot(weights, at, weights, at, rank)
        + loss.decay().ofLinear() * bias * bias;
  }

  @Override
  public void addGradient(
      ExampleBlock block,
      int[] rows,
      int from,
      int to,
      double[] weights,
      double scale,
      double[] gradient) {
    RatingSolver solver =
        new RatingSolver(loss, rank, loss.isImplicit() ? projected(weights) : weights);
    solver.projects = loss.isNonnegative() && !loss.isImplicit();
    double[] users = addObserved(solver, block, rows, from, to, weights, scale, gradient);
    if (loss.isImplicit()) {
      NormalEquations sums = new NormalEquations(rank);
      sums.addAll(users, to - from);
      allPairs(scale, sums).add(solver.source, 0, numParameters(), gradient);
    }
  }

  /** Adds the gradient of the stored ratings, and returns the users' factors if implicit. */
  double[] addObserved(
      RatingSolver solver,
      ExampleBlock block,
      int[] rows,
      int from,
      int to,
      double[] weights,
      double scale,
      double[] gradient) {
    double[] users = new double[loss.isImplicit() ? Math.multiplyExact(to - from, rank) : 0];
    for (int i = from; i < to; i++) {
      double[] user = solver.solve(block, rows[i]);
      addUser(solver, user, weights, scale * lossScale() * block.weight(rows[i]), gradient);
      if (loss.isImplicit()) {
        Kernels.axpy(Math.sqrt(block.weight(rows[i])), user, 0, users, (i - from) * rank, rank);
      }
    }
    return users;
  }

  private void addUser(
      RatingSolver solver, double[] user, double[] weights, double scale, double[] gradient) {
    double decay = scale * loss.factorPenalty();
    for (int e = 0; e < solver.entries.count(); e++) {
      int at = solver.entries.offsets[e];
      double rating = solver.ratings[e];
      double slope =
          loss.curvature(rating) * score(user, solver.source, solver.rows.offsets[e])
              - loss.target(rating);
      solver.entries.first[e] = scale * slope;
      solver.entries.second[e] = loss.isPenalized(rating) ? decay : 0;
      if (loss.hasBiases()) {
        gradient[at + rank] += scale * (slope + loss.decay().ofLinear() * weights[at + rank]);
      }
    }
    solver.entries.scatter(user, rank, weights, gradient);
  }

  /** Returns (Σ p pᵀ) q for any item q, given the parts of that sum. Not thread-safe. */
  SharedGradient.AllPairs allPairs(double scale, NormalEquations... parts) {
    double[] gram = new double[rank * rank];
    double factor = scale * lossScale();
    for (NormalEquations part : parts) {
      Arrays.setAll(gram, k -> gram[k] + factor * part.entry(k / rank, k % rank));
    }
    if (loss.isSolvedIteratively(rank)) {
      // The users have only the precision of float32.
      FloatMatrix rounded = new FloatMatrix(gram, rank, rank);
      int[] all = IntStream.range(0, rank).toArray();
      double[] item = new double[rank];
      return (weights, from, to, gradient) -> {
        for (int at = from; at < to; at += rank) {
          System.arraycopy(weights, at, item, 0, rank);
          rounded.addCombination(all, item, 0, rank, gradient, at);
        }
      };
    }

    return (weights, from, to, gradient) -> {
      for (int at = from; at < to; at += rank) {
        RowCombination.add(null, weights, at, at + rank, gram, 0, rank, gradient, at, rank);
      }
    };
  }

  @Override
  public double addLossGradient(
      ExampleBlock block, double[] weights, double scale, double[] gradient) {
    int[] all = IntStream.range(0, block.numRows()).toArray();
    addGradient(block, all, 0, all.length, weights, scale, gradient);
    return lossSum(block, weights);
  }

  /** Returns its order of magnitude for an item that every user has rated. */
  @Override
  public double curvatureBound(double squaredNorm) {
    return lossScale() * (1 + confidence(squaredNorm));
  }

  /** Returns the root mean square of α r, given the mean squared norm of a row. */
  public double confidence(double squaredNorm) {
    return loss.alpha() * Math.sqrt(squaredNorm / ratingsPerRow);
  }

  @Override
  public ItemFactors withNumFeatures(int newNumFeatures) {
    check(
        !loss.isImplicit() || newNumFeatures == numFeatures,
        "implicit feedback needs the factors of all %s items",
        numFeatures);
    return new ItemFactors(loss, newNumFeatures, rank, ratingsPerRow, startsAtOne);
  }

  /** Returns the same model with another loss. */
  public ItemFactors with(RatingLoss other) {
    return new ItemFactors(other, numFeatures, rank, ratingsPerRow, startsAtOne);
  }
}
