package dev.triptych.core.plan;

import dev.triptych.core.model.ItemFactors;
import dev.triptych.core.optimizer.AveragedAdaGrad;
import dev.triptych.core.optimizer.Optimizer;
import dev.triptych.core.optimizer.SmoothedAdaGrad;

/**
 * The steps of {@link ItemFactors}. Its weights do not depend on the unit of the ratings, so one
 * step size suits all data.
 */
final class ItemSteps {
  private static final double STEP_SIZE = 0.3;

  /** Of every worker. */
  private static final double MIN_STEPS_PER_EPOCH = 24;

  /** Solving for this many ratings takes much longer than a round trip. */
  private static final double RATINGS_PER_MESSAGE = 1 << 16;

  private static final double RATINGS_PER_DENSE_ITEM = 3;

  /** Updates, for each gradient in flight. */
  private static final double WARM_UP = 4;

  /** In gradients of one rating. */
  private static final double SMOOTHING = 3;

  private ItemSteps() {}

  static Choice<Integer> batchSize(Method method, ItemFactors model, DataSummary data) {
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

  static Choice<Double> stepSize() {
    return new Choice<>(STEP_SIZE, "suits ratings of any scale");
  }

  /** Smooths like {@link FlexibleSteps}. */
  static Choice<Optimizer> optimizer(ItemFactors model, double usersPerUpdate, int numInFlight) {
    return new Choice<>(
        new SmoothedAdaGrad(
            new AveragedAdaGrad(WARM_UP * numInFlight),
            SMOOTHING * model.lossScale() / usersPerUpdate),
        "weights with little evidence take short steps");
  }
}
