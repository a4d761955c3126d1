package dev.triptych.core.family.ratings;

import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.SmoothedAdaGrad;
import dev.triptych.core.plan.Choice;
import dev.triptych.core.plan.DataSummary;
import dev.triptych.core.plan.FlexibleSteps;
import dev.triptych.core.plan.Method;
import dev.triptych.core.plan.Request;
import dev.triptych.core.plan.Workload;

/**
 * The steps of {@link ItemFactors}. Its weights do not depend on the unit of explicit ratings, so
 * one step size suits them all.
 *
 * <p>High confidences pin the scores of observed pairs near 1, which makes implicit feedback
 * ill-conditioned. From small random factors, the first gradients are then huge, and the steep
 * direction that all items share spreads over all coordinates, where AdaGrad cannot isolate it. So
 * the first factor starts at 1, which fits every observed pair, and RMSProp takes short steps.
 */
final class ItemSteps extends FlexibleSteps {
  private static final double STEP_SIZE = 0.3;

  /** Factors without biases must also learn those, in a unit that includes the mean rating. */
  private static final double UNBIASED_STEP_SIZE = 1;

  /** Long steps rescale all items, which only the users that are solved again can follow. */
  private static final double CONTINUED_STEP_SIZE = 0.1;

  /** Of every worker. */
  private static final double MIN_STEPS_PER_EPOCH = 24;

  /** Solving for this many ratings takes much longer than a round trip. */
  private static final double RATINGS_PER_MESSAGE = 1 << 16;

  private static final double RATINGS_PER_DENSE_ITEM = 3;

  /** A step's products of these with rank × rank matrices take as long as one rating. */
  private static final double ITEM_WEIGHTS_PER_RATING = 32;

  /** Updates, for each gradient in flight. */
  private static final double WARM_UP = 4;

  /** In gradients of one rating. */
  private static final double SMOOTHING = 3;

  /** Solving for the users flattens the loss, so local steps stay stable up to this factor. */
  private static final double MAX_GAIN = 4;

  /** Per epoch. */
  private static final double COMMON_RATINGS = 2;

  /** Both starts work near this confidence. Below it, small factors rank slightly better. */
  private static final double HIGH_CONFIDENCE = 50;

  private static final double CONFIDENT_STEP_SIZE = 0.05;
  private static final double CONFIDENT_SMOOTHING = 0.1;

  private final ItemFactors model;

  ItemSteps(ItemFactors model) {
    this.model = model;
  }

  /** Returns the model with the start that suits rows of this mean squared norm. */
  static ItemFactors withStart(ItemFactors model, double squaredNorm) {
    boolean isHigh = model.loss().isImplicit() && model.confidence(squaredNorm) > HIGH_CONFIDENCE;
    return new ItemFactors(
        model.loss(), model.numFeatures(), model.rank(), model.ratingsPerRow(), isHigh);
  }

  @Override
  protected Choice<Integer> batchSize(Method method, Workload work, double epochs) {
    DataSummary data = work.data();
    boolean mayBeSparse = method.family().usesServers() && !model.loss().isImplicit();
    double ratings =
        Math.max(
            RATINGS_PER_MESSAGE, mayBeSparse ? 0 : RATINGS_PER_DENSE_ITEM * model.numFeatures());
    double most = (double) data.numRows() / data.numWorkers() / MIN_STEPS_PER_EPOCH;
    return ratings / data.valuesPerRow() < most
        ? new Choice<>(
            (int) Math.ceil(ratings / data.valuesPerRow()), "computing outweighs a message")
        : Choice.of((int) Math.max(1, most), "aims at %.0f steps per epoch", MIN_STEPS_PER_EPOCH);
  }

  @Override
  protected double localStepsPerEpoch() {
    return 2 * MIN_STEPS_PER_EPOCH;
  }

  /**
   * Conjugate gradients make the users cheap, but rotate all items in each step. The short steps of
   * high confidences are needed whatever they cost.
   */
  @Override
  protected double stepOverheadInRows() {
    return model.loss().isSolvedIteratively(model.rank()) && !model.startsAtOne()
        ? model.numFeatureParameters() / ITEM_WEIGHTS_PER_RATING / model.ratingsPerRow()
        : 0;
  }

  /** Implicit feedback moves all items in every step, so the replicas agree. */
  @Override
  protected double localGain(int numReplicas) {
    return model.loss().isImplicit() ? 1 : Math.min(MAX_GAIN, Math.sqrt(numReplicas));
  }

  /**
   * A change takes several rounds of gossip to reach all replicas, and the long local steps drift.
   */
  @Override
  protected double minExchanges(Method.Family mode, int numReplicas) {
    boolean drifts =
        mode.isAdaptiveGossip() && localGain(numReplicas) > super.localGain(numReplicas);
    return (drifts ? 2 : 1) * super.minExchanges(mode, numReplicas);
  }

  @Override
  protected double commonSquares(Workload work, double stepSize) {
    return model.loss().isImplicit() ? 0 : COMMON_RATINGS * model.lossScale() * model.lossScale();
  }

  @Override
  protected Choice<Double> adjusted(Choice<Double> stepSize, Request request, Workload work) {
    return stepSize;
  }

  @Override
  protected Choice<Double> stepSize(Workload work) {
    if (model.loss().learnsMean()) {
      return work.objective().hasGivenStart()
          ? new Choice<>(CONTINUED_STEP_SIZE, "the items must still suit the initial model's users")
          : new Choice<>(UNBIASED_STEP_SIZE, "the factors also learn the biases");
    }
    return model.startsAtOne()
        ? new Choice<>(CONFIDENT_STEP_SIZE, "high confidences need short steps")
        : new Choice<>(STEP_SIZE, "suits ratings of any scale");
  }

  @Override
  protected Choice<Optimizer> optimizer(
      Workload work, double stepSize, double usersPerUpdate, int numInFlight) {
    AveragedAdaGrad averaging = new AveragedAdaGrad(WARM_UP * numInFlight);
    if (model.startsAtOne()) {
      return new Choice<>(
          new SmoothedAdaGrad(
              averaging, CONFIDENT_SMOOTHING * model.lossScale() / usersPerUpdate, true),
          "confidences are high; without an initial model, the first factor starts at 1");
    }
    return new Choice<>(
        new SmoothedAdaGrad(averaging, SMOOTHING * model.lossScale() / usersPerUpdate, false),
        "weights with little evidence take short steps");
  }
}
