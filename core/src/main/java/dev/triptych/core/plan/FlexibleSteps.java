package dev.triptych.core.plan;

import dev.triptych.core.data.FeatureStatistics;
import dev.triptych.core.loss.Loss.LabelKind;
import dev.triptych.core.model.FactorizationMachine;
import dev.triptych.core.model.Model;
import dev.triptych.core.model.MultilayerPerceptron;
import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.optimizer.AveragedRmsProp;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.SmoothedAdaGrad;
import java.util.Arrays;

/**
 * The steps of a model with {@link Safeguards}. Trials on a small sample would reward the step size
 * with which the model memorizes it, so the step size follows from the scale of the data.
 */
final class FlexibleSteps {
  /** Factors grow from small random values, which takes many updates whatever the batch size. */
  private static final double STEPS_PER_EPOCH = 64;

  /** Beyond this size, a push to the servers costs by its keys. */
  private static final int MAX_PUSHED_WEIGHTS = 1 << 20;

  /**
   * The change of a row's score when each of its weights takes a full step in a random direction.
   */
  private static final double SCORE_PER_STEP = 0.3;

  /** The same for the input of a network's unit. RMSProp's later steps are a tenth as long. */
  private static final double UNIT_PER_STEP = 2;

  /** A larger term keeps the weights of rare inputs smaller, and slows the first epochs. */
  private static final double NETWORK_SMOOTHING = 3;

  private FlexibleSteps() {}

  /**
   * Returns the mini-batch whose computing outweighs its message, if an epoch has enough of them.
   */
  static int largeBatch(Method method, Workload work, double epochs) {
    DataSummary data = work.data();
    boolean isServed = method.family().usesServers();
    int numSent = isServed && work.numWeights() > MAX_PUSHED_WEIGHTS ? 0 : work.numWeights();
    double message = CostModel.ROUND_TRIPS + CostModel.WEIGHT_EXCHANGE * numSent;
    double row =
        CostModel.FACTOR * data.valuesPerRow() * work.objective().model().parametersPerFeature();
    // Stale gradients need shorter steps, and a round of gossip costs twice a synchronous step.
    // A network learns more from many steps than from large ones.
    boolean isNetwork = work.objective().model() instanceof MultilayerPerceptron;
    double share = isServed || isNetwork ? 2 : method.family().isAdaptiveGossip() ? 0.5 : 1;
    double minSteps = Math.max(share * STEPS_PER_EPOCH, StepPlan.MIN_STEPS / epochs);
    return (int) Math.min(message / row, (double) data.numRows() / data.numWorkers() / minSteps)
        / method.pushEvery();
  }

  /** Rounding a layer's matrix pays if a mini-batch uses each of its rows several times. */
  static boolean roundsGradients(Model model, DataSummary data, int batchSize) {
    return model instanceof MultilayerPerceptron
        && batchSize * data.density() >= CostModel.USES_PER_ROUNDING;
  }

  static Choice<Double> stepSize(Workload work) {
    Model model = work.objective().model();
    double squaredNorm = work.data().meanSquaredNorm();
    if (model instanceof MultilayerPerceptron network) {
      // Of the largest input to a layer, with its bias. Hidden activations are about 1/2.
      int[] layers = network.layers();
      int widest = Arrays.stream(layers, 1, layers.length - 1).max().orElseThrow();
      double input = 1 + Math.max(squaredNorm, widest / 4.0);
      return new Choice<>(UNIT_PER_STEP / Math.sqrt(input), "from the scale of the data");
    }
    return model instanceof FactorizationMachine
        ? new Choice<>(
            SCORE_PER_STEP * Math.sqrt(labelScale(work) / squaredNorm),
            "from the scale of the data")
        : Choice.of(work.tunedStepSize(), "best in trials on %,d rows", work.sample().numRows());
  }

  /** An estimator's {@code stepSize} may be tuned for MLlib, and tracked gradients are noisier. */
  static Choice<Double> adjusted(Choice<Double> stepSize, Request request, Workload work) {
    return request.steps().stepSize() != null
            && request.method().family() == Method.Family.GRADIENT_TRACKING
            && request.frontEnd() == Request.FrontEnd.ESTIMATOR
            && 2 * stepSize.value() <= stepSize(work).value()
        ? new Choice<>(
            2 * stepSize.value(), "a small stepSize, doubled because tracking shortens the steps")
        : stepSize;
  }

  /**
   * Smooths by about one row's gradient, so that a few rows cannot fit their own weights. The term
   * follows an explicit step size, which keeps the first steps as long as they are by default.
   *
   * @param rowsPerUpdate over which a gradient is averaged
   */
  static Choice<Optimizer> optimizer(
      Workload work, double stepSize, double rowsPerUpdate, int numInFlight) {
    if (work.objective().model() instanceof MultilayerPerceptron) {
      return new Choice<>(
          new AveragedRmsProp(AveragedAdaGrad.of(numInFlight), NETWORK_SMOOTHING / rowsPerUpdate),
          "a network's gradients shrink as it learns");
    }
    double gradient = 1;
    if (work.objective().model() instanceof FactorizationMachine) {
      DataSummary data = work.data();
      gradient =
          Math.pow(labelScale(work), 1.5)
              * Math.sqrt(data.meanSquaredNorm() / data.valuesPerRow())
              * stepSize
              / stepSize(work).value();
    }
    return new Choice<>(
        new SmoothedAdaGrad(AveragedAdaGrad.of(numInFlight), gradient / rowsPerUpdate),
        "weights with little evidence take short steps");
  }

  private static double labelScale(Workload work) {
    FeatureStatistics labels = new FeatureStatistics(1);
    labels.addLabels(work.sample());
    double deviation = Math.sqrt(labels.variance(0));
    return work.objective().model().labelKind() == LabelKind.REAL && deviation > 0 ? deviation : 1;
  }
}
