package dev.triptych.ml.training;

import dev.triptych.core.conditioning.Standardization;
import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Restores the exact zeros of an L1 penalty, which subgradient steps and averaging leave as small
 * values. Weight j is set to zero if a proximal step would do so: |h_j w_j − g_j| ≤ λ_j, with the
 * gradient g and curvature h of the smooth part. Other weights stay, and the objective never rises.
 */
final class L1Pruning {
  /** Only a bound on the curvature is known, so these multiples of it are tried. */
  private static final double[] CURVATURE_SHARES = {16, 4, 1, 0.25, 0.0625, 0.015625};

  private L1Pruning() {}

  /** Returns the run with pruned weights, or the run itself if there is nothing to prune. */
  static TrainingRun apply(Problem problem, TrainingRun run) {
    Objective objective = problem.objective();
    Model model = objective.model();
    double[] weights = run.weights();
    if (weights == null || objective.regularizer().l1() == 0 || !Standardization.isAffine(model)) {
      return run;
    }
    long begin = System.nanoTime();
    double[] gradient = smoothGradient(problem, weights);
    double[] thresholds = objective.l1Factors();
    FeatureStatistics features = problem.data().featureStatistics();
    double lossCurvature = model.curvatureBound(model.hasIntercepts() ? 0 : 1);
    List<double[]> candidates = new ArrayList<>();
    for (double share : CURVATURE_SHARES) {
      double[] pruned = weights.clone();
      for (int j = 0; j < model.numPenalized(); j++) {
        int feature = j / model.parametersPerFeature();
        double size = Math.hypot(features.mean(feature), features.standardDeviation(feature));
        double curvature =
            share * lossCurvature * size * size + objective.penaltyCurvature(feature);
        if (Math.abs(curvature * weights[j] - gradient[j]) <= thresholds[j]) {
          pruned[j] = 0;
        }
      }
      candidates.add(pruned);
    }
    double[] values = SnapshotEvaluator.objectives(objective, problem.data(), candidates);
    int best = 0;
    for (int k = 1; k < values.length; k++) {
      best = values[k] <= values[best] ? k : best;
    }
    if (values[best] > run.finalObjective() || Arrays.equals(candidates.get(best), weights)) {
      return run;
    }
    Progress cost = new Progress(1, (System.nanoTime() - begin) / 1e9, 1, 0);
    return problem.extend(run, candidates.get(best), cost);
  }

  private static double[] smoothGradient(Problem problem, double[] weights) {
    Model model = problem.objective().model();
    double scale = 1.0 / (double) problem.data().numRows();
    double[] gradient =
        problem
            .data()
            .summarize(
                blocks -> {
                  double[] part = new double[weights.length];
                  blocks.forEachRemaining(
                      block -> model.addLossGradient(block, weights, scale, part));
                  return part;
                },
                (sum, part) -> {
                  Arrays.setAll(sum, j -> sum[j] + part[j]);
                  return sum;
                },
                (long) Double.BYTES * weights.length);
    problem.objective().addSmoothPenaltyGradient(weights, gradient);
    return gradient;
  }
}
