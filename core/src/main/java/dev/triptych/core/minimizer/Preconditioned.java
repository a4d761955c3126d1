package dev.triptych.core.minimizer;

import dev.triptych.core.data.FeatureMoments;
import dev.triptych.core.minimizer.Lbfgs.Evaluation;
import java.util.Arrays;
import java.util.function.IntToDoubleFunction;

/**
 * The weights of a model with P affine scores (a linear one has one, softmax one per class), P for
 * each feature, then the P intercepts, in coordinates in which its objective is rounder, so that
 * L-BFGS needs fewer passes; the objective stays the same one, penalty included. Features are
 * centred and scaled, each score = Σ_j u_j (x_j − μ_j)/d_j + u_d/√κ, so w_j = u_j/d_j and b =
 * u_d/√κ − Σ_j μ_j w_j. d_j is the root of the curvature along w_j, κ Var(x_j) + λ (Jacobi's
 * preconditioner), κ being the loss's. Without intercepts there is nothing to take up the means:
 * features are only scaled, and the curvature is κ E[x_j²] + λ. Immutable and thread-safe.
 */
public final class Preconditioned implements Coordinates {
  /** From a start at zero, a rare class has a much larger curvature than its share suggests. */
  private static final double UNIFORM_SHARE = 0.1;

  private final int numScores;
  private final boolean centred;
  private final double[] inverse;
  private final double[] means;
  private final double[] ofIntercepts;

  /**
   * @param numScores P
   * @param curvature κ > 0, of the loss along a score
   * @param lambda λ ≥ 0 by feature
   * @param hasIntercepts whether there are any
   * @param interceptPenalty with one, the intercepts take up only a share of the means
   */
  public Preconditioned(
      FeatureMoments statistics,
      int numScores,
      double curvature,
      IntToDoubleFunction lambda,
      boolean hasIntercepts,
      double interceptPenalty) {
    double share = hasIntercepts ? curvature / (curvature + interceptPenalty) : 0;
    int numFeatures = statistics.numFeatures();
    this.numScores = numScores;
    this.centred = hasIntercepts;
    this.means = new double[numFeatures];
    this.inverse = new double[numFeatures];
    this.ofIntercepts = new double[numScores];
    Arrays.fill(ofIntercepts, 1 / Math.sqrt(curvature + interceptPenalty));
    for (int j = 0; j < numFeatures; j++) {
      double deviation = statistics.standardDeviation(j);
      double mean = statistics.mean(j);
      means[j] = share * mean;
      double square = deviation * deviation + (1 - share) * mean * mean;
      double steepness = Math.sqrt(curvature * square + lambda.applyAsDouble(j));
      inverse[j] = steepness > 0 ? 1 / steepness : 1;
    }
  }

  private Preconditioned(Preconditioned other, double[] ofIntercepts) {
    this.numScores = other.numScores;
    this.centred = other.centred;
    this.inverse = other.inverse;
    this.means = other.means;
    this.ofIntercepts = ofIntercepts;
  }

  /**
   * Returns the coordinates for softmax regression with these summed row weights by class. The
   * curvature along an intercept is proportional to its class's share, and no penalty adds to it,
   * so the intercepts of rare classes would otherwise converge last.
   */
  public Preconditioned withClassWeights(double[] classWeights) {
    double mean = Arrays.stream(classWeights).average().orElseThrow();
    double[] scaled = new double[numScores];
    for (int p = 0; p < numScores; p++) {
      double relative = (1 - UNIFORM_SHARE) * classWeights[p] / mean + UNIFORM_SHARE;
      scaled[p] = ofIntercepts[p] / Math.sqrt(relative);
    }
    return new Preconditioned(this, scaled);
  }

  @Override
  public double[] weights(double[] u) {
    double[] w = u.clone();
    int intercepts = inverse.length * numScores;
    double[] shifts = new double[numScores];
    for (int j = 0, at = 0; j < inverse.length; j++) {
      for (int p = 0; p < numScores; p++, at++) {
        w[at] = u[at] * inverse[j];
        shifts[p] += means[j] * w[at];
      }
    }
    for (int p = 0; centred && p < numScores; p++) {
      w[intercepts + p] = u[intercepts + p] * ofIntercepts[p] - shifts[p];
    }
    return w;
  }

  @Override
  public double[] coordinates(double[] w) {
    double[] u = w.clone();
    int intercepts = inverse.length * numScores;
    for (int p = 0; p < numScores; p++) {
      double shift = 0;
      for (int j = 0; j < inverse.length; j++) {
        int at = j * numScores + p;
        u[at] = w[at] / inverse[j];
        shift += means[j] * w[at];
      }
      if (centred) {
        u[intercepts + p] = (w[intercepts + p] + shift) / ofIntercepts[p];
      }
    }
    return u;
  }

  /** c_j/d_j by coordinate, 0 for the intercepts. */
  @Override
  public double[] l1(double[] ofWeights) {
    double[] ofU = ofWeights.clone();
    for (int at = 0; at < inverse.length * numScores; at++) {
      ofU[at] *= inverse[at / numScores];
    }
    return ofU;
  }

  @Override
  public Evaluation of(Evaluation objective) {
    return (u, gradient) -> {
      double value = objective.at(weights(u), gradient);
      int intercepts = inverse.length * numScores;
      double[] slopes = new double[numScores];
      for (int p = 0; centred && p < numScores; p++) {
        slopes[p] = gradient[intercepts + p];
        gradient[intercepts + p] *= ofIntercepts[p];
      }
      for (int j = 0, at = 0; j < inverse.length; j++) {
        for (int p = 0; p < numScores; p++, at++) {
          gradient[at] = (gradient[at] - means[j] * slopes[p]) * inverse[j];
        }
      }
      return value;
    };
  }

  /** Half of Newton's step: the curvature along each coordinate is at most about 1. */
  @Override
  public double firstStep() {
    return 0.5;
  }
}
