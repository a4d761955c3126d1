package dev.triptych.core.family.ratings;

import dev.triptych.core.model.WeightDecay;
import java.io.Serializable;

/**
 * The loss of a matrix factorization with user factors p and item factors q. Each rating r adds
 * half of
 *
 * <pre>
 * explicit: (r̂ − r)² + γ (‖p‖² + ‖q‖²) + β (b_u² + b_i²),  r̂ = μ + b_u + b_i + ⟨p, q⟩
 * implicit: (1 + α |r|) (⟨p, q⟩ − [r > 0])² + [r > 0] γ (‖p‖² + ‖q‖²)
 * </pre>
 *
 * <p>With implicit feedback, every pair without a rating also adds ⟨p, q⟩²/2 (Hu, Koren, Volinsky
 * 2008). Without biases these are MLlib's objectives.
 *
 * @param mean μ
 * @param unit of the ratings; weights refer to (r − μ)/unit, which does not change the predictions
 * @param priorRatings further ratings that the penalty of every row that is solved for counts
 * @param isNonnegative whether all factors must be at least 0; only without biases
 */
public record RatingLoss(
    boolean isImplicit,
    double alpha,
    boolean hasBiases,
    double mean,
    double unit,
    WeightDecay decay,
    double priorRatings,
    boolean isNonnegative)
    implements Serializable {

  /** Up to this rank, an exact solution takes about as long as conjugate gradients. */
  private static final int MAX_EXACT_RANK = 32;

  /** Returns the objective of MLlib's ALS. */
  public static RatingLoss ofMllib(boolean isImplicit, double alpha, double regParam) {
    return new RatingLoss(isImplicit, alpha, false, 0, 1, new WeightDecay(regParam, 0), 0, false);
  }

  /** Returns the objective of explicit ratings with biases, given their mean and deviation. */
  public static RatingLoss withBiases(double mean, double deviation, double regParam) {
    return new RatingLoss(
        false,
        0,
        true,
        mean,
        deviation > 0 ? deviation : 1,
        new WeightDecay(regParam, regParam),
        0,
        false);
  }

  /** Returns the same loss with another penalty. */
  public RatingLoss withPenalty(WeightDecay otherDecay, double otherPrior) {
    return new RatingLoss(
        isImplicit, alpha, hasBiases, mean, unit, otherDecay, otherPrior, isNonnegative);
  }

  /** Returns the objective of MLlib's ALS over nonnegative factors, whose weights have a unit. */
  public static RatingLoss nonnegative(
      boolean isImplicit, double alpha, double regParam, double unit) {
    return new RatingLoss(isImplicit, alpha, false, 0, unit, new WeightDecay(regParam, 0), 0, true);
  }

  /** Returns true for explicit ratings without biases, whose factors must also learn the mean. */
  public boolean learnsMean() {
    return !isImplicit && !hasBiases;
  }

  /** Returns the same loss, with weights in another unit. */
  public RatingLoss inUnit(double other) {
    return new RatingLoss(
        isImplicit, alpha, hasBiases, mean, other, decay, priorRatings, isNonnegative);
  }

  /** Returns the weights of a user or an item: its factors, followed by any bias. */
  public int width(int rank) {
    return hasBiases ? rank + 1 : rank;
  }

  /** Returns true if a user's or an item's equations are solved by conjugate gradients. */
  public boolean isSolvedIteratively(int rank) {
    return isImplicit && !isNonnegative && rank > MAX_EXACT_RANK;
  }

  /** Predicts the rating of a user for an item, given the weights of all users and items. */
  public double predict(float[] users, int user, float[] items, int item, int rank) {
    int p = user * width(rank);
    int q = item * width(rank);
    double score = hasBiases ? users[p + rank] + items[q + rank] : 0;
    for (int f = 0; f < rank; f++) {
      score += users[p + f] * items[q + f];
    }
    return mean + unit * score;
  }

  double factorPenalty() {
    return decay.ofFactors() / unit;
  }

  boolean isPenalized(double rating) {
    return !isImplicit || rating > 0;
  }

  /** A rating's loss is (curvature · s² − 2 · target · s)/2 plus a constant, for its score s. */
  double curvature(double rating) {
    return isImplicit ? alpha * Math.abs(rating) : 1;
  }

  double target(double rating) {
    if (isImplicit) {
      return rating > 0 ? 1 + alpha * rating : 0;
    }
    return (rating - mean) / unit;
  }

  /** Returns twice the loss at a score, without the term that every implicit pair has. */
  double twiceLoss(double score, double rating) {
    double target = target(rating);
    return isImplicit
        ? (curvature(rating) * score - 2 * target) * score + target
        : (score - target) * (score - target);
  }
}
