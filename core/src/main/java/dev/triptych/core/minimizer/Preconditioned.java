package dev.triptych.core.minimizer;

import dev.triptych.core.data.FeatureMoments;
import dev.triptych.core.data.FeatureStatistics;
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
  private final int numScores;
  private final boolean centred;
  private final double[] inverse;
  private final double[] means;
  private final double ofIntercept;

  /**
   * @param numScores P
   * @param curvature κ > 0, of the loss along a score
   * @param lambda λ ≥ 0 by feature
   * @param hasIntercepts whether there are any
   */
  public Preconditioned(
      FeatureStatistics statistics,
      int numScores,
      double curvature,
      IntToDoubleFunction lambda,
      boolean hasIntercepts) {
    this(statistics, numScores, curvature, lambda, hasIntercepts, 0);
  }

  /** With a penalty on the intercepts, which then take up only a share of the means. */
  public Preconditioned(
      FeatureStatistics statistics,
      int numScores,
      double curvature,
      IntToDoubleFunction lambda,
      boolean hasIntercepts,
      double interceptPenalty) {
    this(
        (FeatureMoments) statistics, numScores, curvature, lambda, hasIntercepts, interceptPenalty);
  }

  /** The same from means and deviations alone. */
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
    this.ofIntercept = 1 / Math.sqrt(curvature + interceptPenalty);
    for (int j = 0; j < numFeatures; j++) {
      double deviation = statistics.standardDeviation(j);
      double mean = statistics.mean(j);
      means[j] = share * mean;
      double square = deviation * deviation + (1 - share) * mean * mean;
      double steepness = Math.sqrt(curvature * square + lambda.applyAsDouble(j));
      inverse[j] = steepness > 0 ? 1 / steepness : 1;
    }
  }

  @Override
  public double[] weights(double[] u) {
    double[] w = u.clone();
    int intercepts = inverse.length * numScores;
    for (int p = 0; p < numScores; p++) {
      double shift = 0;
      for (int j = 0; j < inverse.length; j++) {
        int at = j * numScores + p;
        w[at] = u[at] * inverse[j];
        shift += means[j] * w[at];
      }
      if (centred) {
        w[intercepts + p] = u[intercepts + p] * ofIntercept - shift;
      }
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
        u[intercepts + p] = (w[intercepts + p] + shift) / ofIntercept;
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
      for (int p = 0; p < numScores; p++) {
        double slope = centred ? gradient[intercepts + p] : 0;
        for (int j = 0; j < inverse.length; j++) {
          int at = j * numScores + p;
          gradient[at] = (gradient[at] - means[j] * slope) * inverse[j];
        }
        if (centred) {
          gradient[intercepts + p] = slope * ofIntercept;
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
