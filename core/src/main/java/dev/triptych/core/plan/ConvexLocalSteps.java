package dev.triptych.core.plan;

import dev.triptych.core.data.ExampleBlock;
import dev.triptych.core.loss.Loss;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.Model;
import java.util.stream.IntStream;

/**
 * The local steps of a model without rules of its own. They are smoothed too: on a replica that
 * lacks a feature, plain AdaGrad would turn the penalty alone into full steps.
 */
final class ConvexLocalSteps extends FlexibleSteps {
  /** The derivative of a classifier's loss before training. */
  private static final double SLOPE_OF_CLASSES = 0.5;

  /** Per epoch. More bring the replicas closer to the optimum, and slow the rare features. */
  private static final double COMMON_ROWS = 8;

  private static final double EXCHANGES_PER_DOUBLING = 3;

  @Override
  protected double localStepsPerEpoch() {
    return 2 * STEPS_PER_EPOCH;
  }

  /** One replica needs about one epoch, in which momentum must build up and changes must spread. */
  @Override
  protected double minExchanges(Method.Family mode, int numReplicas) {
    return Math.max(
        super.minExchanges(mode, numReplicas),
        Math.rint(EXCHANGES_PER_DOUBLING * Math.log(numReplicas) / Math.log(2)));
  }

  /**
   * Trials choose short steps where features are rare. The common term slows those features
   * further, so the gain grows until a step on one row would overshoot. Counts have no such bound.
   */
  @Override
  protected double localGain(Workload work, double stepSize, Method.Family mode, int numReplicas) {
    Model model = work.objective().model();
    double stable =
        model.labelKind() == LabelKind.COUNT
            ? 0
            : Math.sqrt(commonSquares(work, stepSize))
                / model.curvatureBound(work.data().meanSquaredNorm())
                / stepSize;
    double usual = localGain(numReplicas);
    return stable > usual ? Math.max(usual, Math.min(stable, numReplicas / 2.0)) : usual;
  }

  @Override
  protected double commonSquares(Workload work, double stepSize) {
    return COMMON_ROWS * Math.pow(rowGradient(work, stepSize), 2);
  }

  /** A short explicit step needs less smoothing, and may be tuned for workers, which have none. */
  @Override
  protected double rowGradient(Workload work, double stepSize) {
    return slope(work)
        * Math.sqrt(work.data().meanSquaredNorm() / Math.max(1, work.data().valuesPerRow()))
        * Math.min(1, stepSize / work.tunedStepSize());
  }

  /** Returns the root mean square of the loss's derivative when the mean label is predicted. */
  private static double slope(Workload work) {
    Loss loss = work.family().scoreLoss();
    if (loss == null || loss.labelKind() == LabelKind.BINARY) {
      return SLOPE_OF_CLASSES;
    }
    ExampleBlock rows = work.sample();
    double mean = IntStream.range(0, rows.numRows()).mapToDouble(rows::label).average().orElse(0);
    double score = loss.labelKind() == LabelKind.COUNT ? Math.log(mean) : mean;
    double square =
        IntStream.range(0, rows.numRows())
            .mapToDouble(row -> Math.pow(loss.derivative(score, rows.label(row)), 2))
            .average()
            .orElse(0);
    return square > 0 && Double.isFinite(square) ? Math.sqrt(square) : 1;
  }
}
