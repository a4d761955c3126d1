package dev.triptych.ml.training;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.ModelFamily;
import dev.triptych.core.training.Phase;
import dev.triptych.core.training.Progress;
import dev.triptych.core.training.TrainingRun;
import dev.triptych.spark.data.TrainingData;
import dev.triptych.spark.evaluate.SnapshotEvaluator;
import dev.triptych.spark.rdd.Shared;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;

/**
 * Fits the intercept of a linear model with Newton steps, one Spark job each. The objective hardly
 * depends on it, so a run that is nearly optimal can still miss the observed total by percents.
 */
final class InterceptFit {
  private static final int MAX_PASSES = 5;
  private static final double NEGLIGIBLE_STEP = 1e-4;

  /** Newton's method leaves an error of about the square of its last step. */
  private static final double LAST_STEP = 1e-2;

  private static final double MAX_STEP = 1;
  private static final double DIFFERENCE = 1e-4;

  private InterceptFit() {}

  /** Returns the same run if its intercept is right. */
  static TrainingRun apply(PlannedRun planned, TrainingRun run) {
    long begin = System.nanoTime();
    Model model = planned.plan().transform().objective().model();
    double[] weights = run.collectedWeights().clone();
    int passes = 0;
    double step;
    do {
      step = newtonStep(model, planned.data(), weights);
      if (passes++ == 0 && Math.abs(step) < NEGLIGIBLE_STEP) {
        return run;
      }
      weights[model.numFeatures()] += step;
    } while (Math.abs(step) > LAST_STEP && passes < MAX_PASSES);
    double seconds = (double) (System.nanoTime() - begin) / 1e9;
    TrainingRun fitted =
        planned.append(run, Phase.INTERCEPT, weights, new Progress(1, seconds, passes, 0));
    // Newton's method can overshoot where the loss is nearly flat, as on separable data.
    return fitted.finalObjective() <= run.finalObjective() ? fitted : run;
  }

  private static double newtonStep(Model model, TrainingData data, double[] weights) {
    Shared<double[]> shared = new Shared<>(data.blocks().context(), weights, weights.length);
    try {
      double[] sums =
          SnapshotEvaluator.total(
              data.blocks()
                  .mapPartitions(
                      blocks -> List.of(derivatives(model, blocks, shared.get())).iterator()),
              2);
      double step = -sums[0] / sums[1];
      return Double.isFinite(step) ? Math.max(-MAX_STEP, Math.min(MAX_STEP, step)) : 0;
    } finally {
      shared.destroy();
    }
  }

  /** Returns the first two derivatives of the loss sum by the intercept. */
  private static double[] derivatives(
      Model model, Iterator<ExampleBlock> blocks, double[] weights) {
    Loss loss = Objects.requireNonNull(ModelFamily.of(model).scoreLoss());
    double[] sums = new double[2];
    blocks.forEachRemaining(
        block -> {
          double[] scores = new double[Math.min(block.numRows(), block.rowsAtOnce())];
          for (int from = 0; from < block.numRows(); from += scores.length) {
            int to = Math.min(block.numRows(), from + scores.length);
            block.scores(from, to, weights, scores);
            for (int r = from; r < to; r++) {
              double score = scores[r - from] + weights[model.numFeatures()];
              double slope = loss.derivative(score, block.label(r));
              double next = loss.derivative(score + DIFFERENCE, block.label(r));
              sums[0] += block.weight(r) * slope;
              sums[1] += block.weight(r) * (next - slope) / DIFFERENCE;
            }
          }
        });
    return sums;
  }
}
