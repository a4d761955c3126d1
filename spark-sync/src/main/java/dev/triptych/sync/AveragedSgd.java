package dev.triptych.sync;

import dev.triptych.core.optimizer.Optimizer;
import java.util.ArrayList;
import java.util.List;

/**
 * Synchronous SGD whose optimizer returns an average of the weights. The average is kept here,
 * because with reduce-scatter no task has the optimizer's whole state.
 */
class AveragedSgd extends SynchronousTraining {
  private final Optimizer rule;
  double[] average = {};

  AveragedSgd(Workers workers, MiniBatches batches) {
    super(workers, batches);
    this.rule = batches.run().optimizer();
  }

  @Override
  double[] result(double[] weights) {
    return average.length == 0 ? weights : average;
  }

  @Override
  void accept(double[] weights) {
    if (average.length == 0) {
      average = weights.clone();
    }
    double share = rule.shareOfLatest(steps());
    for (int j = 0; j < weights.length; j++) {
      average[j] += share * (weights[j] - average[j]);
    }
  }

  @Override
  List<double[]> state(double[] weights) {
    List<double[]> state = new ArrayList<>(super.state(weights));
    state.add(average);
    return state;
  }

  /** Checkpoints of the first format have no average. */
  @Override
  void restore(List<double[]> state) {
    super.restore(state);
    average =
        state.size() > SlicedOptimizer.NUM_VECTORS
            ? state.get(SlicedOptimizer.NUM_VECTORS)
            : average;
  }
}
