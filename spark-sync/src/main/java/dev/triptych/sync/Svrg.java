package dev.triptych.sync;

import dev.triptych.spark.data.WorkerRows;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Stochastic variance reduced gradient (Johnson, Zhang, NIPS 2013): now and then the full gradient
 * μ̃ at an anchor w̃ is computed, and until the next one a step goes along ∂F_B(w) − ∂F_B(w̃) + μ̃,
 * B being a mini-batch of every worker. Its variance vanishes as w and w̃ approach the optimum, so
 * a constant step size converges linearly where plain SGD stops at its noise. A new anchor is taken
 * after two epochs of mini-batches (the paper's m = 2n).
 */
final class Svrg extends SynchronousTraining {
  private static final double EPOCHS_PER_ANCHOR = 2;

  private final MiniBatches all;
  private final long stepsPerAnchor;
  private double[] anchor = new double[0];
  private double[] anchorGradient = new double[0];
  private long anchors;

  /**
   * @param all the same objective over all examples
   */
  Svrg(Workers workers, MiniBatches batches, MiniBatches all) {
    super(workers, batches);

    this.all = all;
    this.stepsPerAnchor = Math.max(1, Math.round(EPOCHS_PER_ANCHOR / batches.epochsPerStep()));
  }

  @Override
  double[] step(double[] weights) {
    double stepSize = stepSize();
    if (isAnchorDue()) {
      anchor = weights.clone();
      anchorGradient = workers.sum(weights, all.gradients(0)).clone();
      anchors++;
    }
    int length = weights.length;
    double[] both = Arrays.copyOf(weights, 2 * length);
    System.arraycopy(anchor, 0, both, length, length);
    Workers.Update update = optimizer.step(weights, stepSize, steps() + 1);
    return workers.sum(
        both,
        batches.round(length, steps(), 2, new Difference(batches, steps())),
        (sum, from, to) -> {
          for (int j = from; j < to; j++) {
            sum[j] += anchorGradient[j];
          }
          update.apply(sum, from, to);
        });
  }

  /** Adds ∂F_B(w) − ∂F_B(w̃) over one worker's mini-batch. */
  private record Difference(MiniBatches batches, long step) implements Workers.Part {
    @Override
    public void addTo(double[] sum, double[] both, int worker, WorkerRows examples) {
      double[] weights = Arrays.copyOf(both, sum.length);
      double[] anchor = Arrays.copyOfRange(both, sum.length, both.length);
      double[] atAnchor = new double[sum.length];
      batches.addGradient(sum, weights, worker, examples, step);
      batches.addGradient(atAnchor, anchor, worker, examples, step);
      for (int j = 0; j < sum.length; j++) {
        sum[j] -= atAnchor[j];
      }
    }
  }

  @Override
  List<double[]> state(double[] weights) {
    List<double[]> state = new ArrayList<>(super.state(weights));
    state.add(anchor);
    state.add(anchorGradient);
    return state;
  }

  @Override
  void restore(List<double[]> state) {
    super.restore(state);
    anchor = state.get(3);
    anchorGradient = state.get(4);
    anchors = (steps() + stepsPerAnchor - 1) / stepsPerAnchor;
  }

  private boolean isAnchorDue() {
    return steps() % stepsPerAnchor == 0;
  }

  @Override
  double epochs() {
    return anchors + 2 * super.epochs();
  }

  @Override
  double epochsOfNextStep() {
    return 2 * super.epochsOfNextStep() + (isAnchorDue() ? 1 : 0);
  }
}
