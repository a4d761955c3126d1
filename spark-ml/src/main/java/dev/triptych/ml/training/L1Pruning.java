package dev.triptych.ml.training;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.Objective;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.data.TrainingData;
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

  /** Returns the same run if there is nothing to prune. */
  static TrainingRun apply(PlannedRun planned, TrainingRun run) {
    long begin = System.nanoTime();
    Objective objective = planned.plan().transform().objective();
    TrainingData data = planned.data();
    Model model = objective.model();
    double[] weights = run.collectedWeights();
    double[] gradient = smoothGradient(objective, data, weights);
    double[] thresholds = objective.l1Factors();
    FeatureStatistics features = data.featureStatistics();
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
    double[] values = SnapshotEvaluator.objectives(objective, data, candidates);
    int best = 0;
    for (int k = 1; k < values.length; k++) {
      best = values[k] <= values[best] ? k : best;
    }
    if (values[best] > run.finalObjective() || Arrays.equals(candidates.get(best), weights)) {
      return run;
    }
    double seconds = (double) (System.nanoTime() - begin) / 1e9;
    return planned.append(run, Phase.PRUNING, candidates.get(best), new Progress(1, seconds, 1, 0));
  }

  private static double[] smoothGradient(Objective objective, TrainingData data, double[] weights) {
    Model model = objective.model();
    double scale = 1.0 / (double) data.numRows();
    double[] gradient =
        data.summarize(
            blocks -> {
              double[] part = new double[weights.length];
              blocks.forEachRemaining(block -> model.addLossGradient(block, weights, scale, part));
              return part;
            },
            (sum, part) -> {
              Arrays.setAll(sum, j -> sum[j] + part[j]);
              return sum;
            },
            (long) Double.BYTES * weights.length);
    objective.addSmoothPenaltyGradient(weights, gradient);
    return gradient;
  }
}
