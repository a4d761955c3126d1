package dev.triptych.spark.evaluate;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.LogisticLoss;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.PoissonLoss;
import dev.triptych.core.loss.SquaredLoss;
import dev.triptych.core.metrics.LabelSums;
import dev.triptych.core.metrics.Metric;
import dev.triptych.core.model.Model;
import dev.triptych.core.plan.ModelFamily;
import java.io.Serializable;
import java.util.Arrays;
import java.util.stream.IntStream;
import org.apache.spark.api.java.JavaRDD;
import org.jspecify.annotations.Nullable;

/**
 * The prediction with the lowest training loss among those that ignore the features.
 *
 * @param loss of {@code score}; null for the log loss of the class shares in {@code labels}
 */
public record BestConstant(LabelSums labels, @Nullable Loss loss, double score)
    implements Serializable {
  private static final int STEPS_EACH_SIDE = 8;
  private static final int MAX_ROUNDS = 12;
  private static final double TOLERANCE = 1e-4;

  /**
   * Finds it in one Spark job, or a few without a closed form. Returns null if the model's family
   * does not say how.
   */
  public static @Nullable BestConstant of(Model model, JavaRDD<ExampleBlock> training) {
    ModelFamily family = ModelFamily.of(model);
    Loss loss = family.scoreLoss();
    if (!family.rows().hasFeaturesAndLabels()
        || (loss == null && !family.has(ModelFamily.Trait.CROSS_ENTROPY))) {
      return null;
    }
    LabelSums labels = ValidationRows.labels(training, model.labelKind());
    BestConstant usual = new BestConstant(labels, loss, labels.constantScore(0));
    boolean isExact =
        loss == null
            || loss instanceof LogisticLoss
            || loss instanceof SquaredLoss
            || loss instanceof PoissonLoss;
    return isExact ? usual : usual.searched(training);
  }

  /** Refines a grid that includes the scores −1 and 1 and the median; the loss must be convex. */
  private BestConstant searched(JavaRDD<ExampleBlock> rows) {
    double best = score;
    double step = 1 + Math.abs(score) + labels.constantMetrics().getOrDefault(Metric.RMSE, 0.0);
    double spread = Double.POSITIVE_INFINITY;
    for (int round = 0; round < MAX_ROUNDS && spread > TOLERANCE; round++) {
      step /= STEPS_EACH_SIDE;
      double[] scores = new double[2 * STEPS_EACH_SIDE + 1];
      for (int k = 0; k < scores.length; k++) {
        scores[k] = best + (k - STEPS_EACH_SIDE) * step;
      }
      double[] sums = lossSums(rows, scores);
      int lowest = IntStream.range(0, scores.length).reduce(0, (a, b) -> sums[b] < sums[a] ? b : a);
      best = scores[lowest];
      spread =
          Math.max(sums[Math.max(0, lowest - 1)], sums[Math.min(scores.length - 1, lowest + 1)])
                  / sums[lowest]
              - 1;
    }
    return new BestConstant(labels, loss, best);
  }

  /** Returns the weighted sum of the losses on some rows; a Spark job. */
  public double lossSum(JavaRDD<ExampleBlock> rows) {
    return lossSums(rows, new double[] {score})[0];
  }

  private double[] lossSums(JavaRDD<ExampleBlock> rows, double[] scores) {
    return SnapshotEvaluator.total(
        rows.map(block -> Arrays.stream(scores).map(each -> lossSum(block, each)).toArray()),
        scores.length);
  }

  private double lossSum(ExampleBlock block, double constant) {
    double sum = 0;
    for (int r = 0; r < block.numRows(); r++) {
      double label = block.label(r);
      sum +=
          block.weight(r)
              * (loss == null ? -labels.constantScore((int) label) : loss.value(constant, label));
    }
    return sum;
  }
}
